package fv_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

var errEnded = errors.New("ended")

// ending ends a call at its first check.
type ending struct{ checks, long int }

func (e *ending) Check(bool) error {
	e.checks++
	return errEnded
}

func (e *ending) Long() error {
	e.long++
	return errEnded
}

// Conversions that take long end when their call should, and count nothing.
func TestEnd(t *testing.T) {
	letters := make([]byte, 100_000)
	for i := range letters {
		letters[i] = byte('a' + rand.IntN(26))
	}
	words := strings.ReplaceAll(string(letters), "a", " ")
	texts := func(d *datum.Datum) { d.AddString("text", words) }
	numbers := func(d *datum.Datum) {
		for i := range 5000 {
			d.AddNum(fmt.Sprint(i), 1)
		}
	}
	slow := strings.Repeat("a", 46)
	const types = `"string_types": {
		"ngram": {"method": "ngram", "char_num": "3"},
		"some": {"method": "regexp", "pattern": "[b-z]+"},
		"slow": {"method": "regexp", "pattern": "(a|aa)+(b)\\2c"}}, `
	strings := func(typ string) string {
		return `{` + types + `"string_rules": [{"key": "*", "type": "` + typ + `", "sample_weight": "tf", "global_weight": "idf"}]}`
	}
	for name, c := range map[string]struct {
		converter string
		fill      func(d *datum.Datum)
	}{
		"words":       {strings("space"), texts},
		"n-grams":     {strings("ngram"), texts},
		"expression":  {strings("some"), texts},
		"slow search": {strings("slow"), func(d *datum.Datum) { d.AddString("text", slow) }},
		"slow key": {`{"string_rules": [{"key": "/(a|aa)+(b)\\2c/", "type": "space", "sample_weight": "tf", "global_weight": "idf"}]}`,
			func(d *datum.Datum) { d.AddString(slow, "text") }},
		"numbers": {`{"num_rules": [{"key": "*", "type": "log"}]}`, numbers},
		"combinations": {`{"num_rules": [{"key": "*", "type": "num"}],
			"combination_rules": [{"key_left": "*", "key_right": "*", "type": "mul"}]}`, numbers},
		"auto": {`"auto"`, texts},
	} {
		t.Run(name, func(t *testing.T) {
			block, err := config.Parse([]byte(c.converter))
			if err != nil {
				t.Fatal(err)
			}
			converter, err := fv.New(block, "", false)
			if err != nil {
				t.Fatal(err)
			}
			var d datum.Datum
			c.fill(&d)
			limiter := &ending{}
			v := fv.Vector{Call: &engine.Call{Limiter: limiter}}
			if err := converter.ConvertUpdate(&d, &v); !errors.Is(err, errEnded) || v.Len() != 0 {
				t.Errorf("%v with %d features after %+v", err, v.Len(), limiter)
			}
			if slow := name[:4] == "slow"; slow != (limiter.long > 0) {
				t.Errorf("the call was made a long one %d times", limiter.long)
			}
			converter.Weights().Status(func(key, value string) {
				if key == "diff_document_count" && value != "0" {
					t.Errorf("%s data were counted", value)
				}
			})
		})
	}
}
