package examples

import (
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// WithTexts returns options with which the text formats get the model's column names. If the model can use texts,
// input that is refused as a table is then read as texts.
func (k *Knowledge) WithTexts(o dataset.Options) dataset.Options {
	var inputs, texts, categories []string
	for _, c := range k.Columns {
		kind, _ := cell.KindNamed(c.Kind)
		if c.Count == 0 || kind == cell.Ignored || kind == cell.Weight {
			continue
		}

		inputs = append(inputs, c.Key)
		switch kind {
		case cell.Text:
			texts = append(texts, c.Key)
		case cell.Category:
			categories = append(categories, c.Key)
		}
	}
	if len(inputs) == 1 { // short or few texts are categories
		texts = append(texts, categories...)
	}

	o.LabelName, _ = k.Given()
	if len(texts) == 1 {
		o.TextName = texts[0]
	}
	if len(texts) == 1 || len(inputs) == 0 {
		o.Fallback = &dataset.Fallback{Lines: len(inputs) == 1, Labels: k.Labels}
	}
	return o
}
