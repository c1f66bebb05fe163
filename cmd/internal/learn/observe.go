package learn

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/jubatus/jubatus-go/cmd/internal/progress"
	"github.com/jubatus/jubatus-go/docs"
)

// observe trains a model that needs no labels: a server, or one in this process if that is nil.
func (r *run) observe(ctx context.Context, m *model, p *report) (err error) {
	config := r.given
	if m == nil {
		if config == nil && p.Type == "clustering" {
			config, err = r.clusteringConfig()
		} else if config == nil {
			config, _ = docs.Starter(p.Type)
		}
		if err != nil {
			return err
		}
		config = r.declaring(config)
		if m, err = openModel(p.Type, string(config), filepath.Dir(r.files.prefix)); err != nil {
			return err
		}
		defer m.Close()
	}
	learn := m.push
	if p.Type == "anomaly" {
		p.Anomalies = &anomalies{}
		learn = func(ctx context.Context, batch []example) error { return p.Anomalies.learn(ctx, m, batch) }
	}
	var bad problems
	rows, bar := 0, progress.New(r.diag, "learning", r.train.estimate())
	err = r.train.batches(maxBatch, &bad, func(batch []example) error {
		rows += len(batch)
		bar.Set(rows)
		return learn(ctx, batch)
	})
	if bar.Clear(); err != nil {
		return err
	}
	p.warnOfInput(r, &bad)
	if p.Type == "anomaly" {
		p.Anomalies.write(r.out)
	}
	if m.remote {
		fmt.Fprintf(r.out, "\nThe server has learned %s rows.\n", count(rows))
		return nil
	}
	if err := r.files.save(ctx, m, modelID, config); err != nil {
		return err
	}
	p.Files = append(p.Files, r.files.prefix+modelFile, r.files.prefix+configFile)
	if p.Type == "clustering" {
		return r.showClusters(ctx, p)
	}
	return nil
}
