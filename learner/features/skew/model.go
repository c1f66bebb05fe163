package skew

import (
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Model gives access to what a model knows about its examples. Its functions lock the model themselves.
type Model struct {
	Config   func() *config.Value        // returns the model's configuration with the present declarations
	Columns  func() ([]byte, error)      // returns the result of get_columns without optional fields
	Describe func(*engine.ColumnSummary) // nil unless the engine is a Describer
}

// NewModel returns the model for a valid configuration, without its other functions. It fails for an edition without columns.
func NewModel(cfg *config.Value) (m Model, ok bool) {
	e, _, _ := edition.Read(cfg)
	_, err := rows.Declare(cfg)
	return Model{Config: func() *config.Value { return cfg }}, e >= edition.Second && err == nil
}

// Compare compares an encoded list of data with the examples. It ignores those beyond the limits of a window.
func (m *Model) Compare(list []byte) ([]Finding, error) {
	r := mpack.NewReader(list)
	n, err := r.ArrayHeader()
	if err != nil {
		return nil, err
	}

	encoded := r.Rest()[:min(r.Len(), segments*segmentBytes)]
	q, err := m.summarize(appendData(nil, encoded, n))
	if err != nil {
		return nil, err
	}
	return compare(q), nil
}

// summarize returns the summary of some queries, with that of the examples in each column.
func (m *Model) summarize(data [][]byte) (*queries, error) {
	result, err := m.Columns()
	if err != nil {
		return nil, err
	}
	columns, learned, err := readExamples(result)
	if err != nil {
		return nil, err
	}

	declarations, err := rows.Declare(m.Config())
	if err != nil {
		return nil, err
	}

	q := summarize(data, declarations, columns, learned)
	if m.Describe == nil {
		return q, nil
	}
	for _, c := range q.columns {
		c.examples.Known = map[uint64]bool{}
		for _, x := range c.categories {
			c.examples.Known[x.hash] = false
		}
		m.Describe(c.examples)
	}
	return q, nil
}
