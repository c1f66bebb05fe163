package sim

import (
	"fmt"
	"strings"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
)

// limited returns the recommended classifier with so little memory that a few updates fill it.
func limited() engine {
	const linear = `{"edition":3,"method":"adaptive","parameter":{"linear":true}}`
	learn := by(mixed, "train", func(id string) []any { return []any{[]any{[]any{id, vocabulary(id, 1500)}}} })
	e := engineOf("classifier")
	e.variant, e.configs, e.maxModel = "limited", starters("classifier", linear), 512<<10
	e.updates, e.answers = []kind{learn, learn, learn, by(committed, "set_label", just)}, evictions
	return e
}

// vocabulary returns a text with n words, of which the first twenty are in all texts.
func vocabulary(id string, n int) []any {
	var text strings.Builder
	for i := range n {
		if i < 20 {
			fmt.Fprintf(&text, "common%d ", i)
		} else {
			fmt.Fprintf(&text, "%xw%d ", id, i)
		}
	}
	return []any{[]any{[]any{"text", text.String()}}, []any{}, []any{}}
}

// evictions returns how much has been dropped, and the scores for the words of all labels.
func evictions(c client) (answers []float64, err error) {
	result, err := c.get("get_columns", true)
	columns, _ := result.(goldentest.List)
	for _, column := range columns {
		answers = append(answers, float64(column.(goldentest.List)[8].(int64)))
	}
	if err != nil {
		return nil, err
	}
	if result, err = c.get("get_labels"); err != nil {
		return nil, err
	}
	if len(result.(goldentest.Map)) < 2 { // MIX shares no weights of a single label, whose score decides nothing
		return answers, nil
	}
	var data []any
	for _, label := range result.(goldentest.Map) {
		data = append(data, vocabulary(label.Key.(string), 60))
	}
	if result, err = c.get("classify", data); err != nil {
		return nil, err
	}
	for _, scores := range result.(goldentest.List) {
		for _, score := range scores.(goldentest.List) {
			answers = append(answers, score.(goldentest.List)[1].(float64))
		}
	}
	return answers, nil
}
