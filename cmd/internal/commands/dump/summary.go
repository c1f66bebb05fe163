package dump

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/configs"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engines"
	"github.com/jubatus/jubatus-go/rpc/client"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// This file prints the models of the recommended methods, which it loads into an engine.

// contents describes what the models of each type have learned.
var contents = map[string]string{
	"anomaly":          "the distributions of the values",
	"bandit":           "the arms, rewards and weights",
	"burst":            "the keywords and their counts",
	"classifier":       "the weights or stored examples",
	"clustering":       "the points and clusters",
	"graph":            "the nodes and edges",
	"nearest_neighbor": "the rows",
	"recommender":      "the rows",
	"regression":       "the weights or stored examples",
	"stat":             "the values",
	"weight":           "the document frequencies",
}

// beyondLinear describes what a weighted engine has besides its linear weights.
const beyondLinear = "the scaling of the features, and the network and other models whose answers are blended with the linear one"

// weighted is an engine with a linear model.
type weighted interface {
	LinearWeights(yield func(feature, label string, weight float64))
}

// summarize returns the configuration, columns, labels and linear weights of a model, where it has them. Labels
// and weights are under the same keys as in the original's output, for existing scripts.
func summarize(system modelfile.System, cfg *config.Value, model *mpack.Reader) (result object, omitted string, err error) {
	e, err := load(system.Type, cfg, model)
	if err != nil {
		return nil, "", err
	}
	result = object{"type": system.Type, "config": system.Config}
	if json.Valid([]byte(system.Config)) {
		result["config"] = json.RawMessage(system.Config)
	}
	calls := handlers(e.Handlers())
	getters := client.New(calls).Classifier("") // get_columns is the same for all types
	if columns, err := getters.GetColumns(context.Background()); err == nil {
		result["columns"] = describeColumns(columns)
	} else if !outcome.LacksColumns(err) {
		return nil, "", err
	}
	omitted = contents[system.Type]
	storage := object{}
	if w, ok := e.(weighted); ok {
		storage["storage"] = object{"weight": linearWeights(w)}
		omitted = beyondLinear
	}
	if system.Type == "classifier" {
		labels, err := getters.GetLabels(context.Background())
		if err != nil {
			return nil, "", err
		}
		counts := object{}
		for label, n := range labels {
			counts[name(label)] = n
		}
		storage["label"] = object{"label_count": counts}
	}
	if len(storage) > 0 {
		result["storage"] = storage
	}
	result["omitted"] = omitted
	return result, omitted, nil
}

func load(typ string, cfg *config.Value, model *mpack.Reader) (engine.Engine, error) {
	factory, ok := engines.Lookup(typ)
	if !ok {
		return nil, fmt.Errorf("type %.100q is not supported for dump", typ)
	}
	e, err := factory(cfg, engine.Env{Now: time.Now, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		return nil, configs.Explain(err)
	}
	commit, err := e.Unpack(model, engine.FromFile)
	if err != nil {
		return nil, modelfile.Broken(err)
	}
	commit()
	return e, nil
}

// linearWeights returns the weights by feature and label.
func linearWeights(e weighted) matrix[object] {
	weights := matrix[object]{}
	e.LinearWeights(func(feature, label string, weight float64) {
		weights.set(name(feature), name(label), object{"v1": number(weight)})
	})
	return weights
}

func describeColumns(columns []client.Column) []object {
	all := []object{}
	for _, c := range columns {
		values := []object{}
		for _, v := range c.Values {
			values = append(values, object{"value": name(v.Value), "count": v.Count})
		}
		all = append(all, object{
			"key": name(c.Key), "kind": c.Kind, "declared": c.Declared, "count": c.Count,
			"min": number(c.Min), "max": number(c.Max), "length": c.Length, "values": values,
		})
	}
	return all
}

// handlers is a client.Transport for an engine's methods without arguments.
type handlers map[string]engine.Handler

func (h handlers) Call(ctx context.Context, method string, _ []byte, _ bool) ([]byte, error) {
	handle, ok := h[method]
	if !ok {
		return nil, outcome.NoMethod
	}
	c := engine.Call{Context: ctx}
	c.Begin(new(sync.RWMutex), service.Analysis)
	defer c.Unlock()
	err := handle(&c)
	return c.Out, err
}

func (handlers) Close() {}
