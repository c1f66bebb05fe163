package predict

import "testing"

func TestWithAnswers(t *testing.T) {
	for object, want := range map[string]string{
		`{ }`:                                 `{"score":0.5}`,
		`{"a": {"score": [1.50, null]} }`:     `{"a": {"score": [1.50, null]},"score":0.5}`,
		`{"score": null, "sc\u006fre_2": {}}`: `{"score": null, "sc\u006fre_2": {},"score_2_2":0.5}`,
	} {
		input := []byte(object)
		if got := new(envelope).answer(input, []string{"score"}, []any{0.5}); string(got) != want || string(input) != object {
			t.Errorf("%s: got %s and the input %s, want %s", object, got, input, want)
		}
	}
}

func TestAnswerInEnvelope(t *testing.T) {
	const schema = `{"type":"struct","fields":[{"field":"after","type":"struct","fields":[{"field":"x","type":"int64","default":9007199254740993}]}]}`
	e := &envelope{path: "payload/after"}
	for range 2 { // the second time, the schema is known
		got := e.answer([]byte(`{"schema":`+schema+`,"payload":{"after":{"x":1},"op":"c"}}`), []string{"prediction", "x"}, []any{"yes", 0.5})
		want := `{"schema":{"fields":[{"field":"after","fields":[{"default":9007199254740993,"field":"x","type":"int64"},` +
			`{"field":"prediction","optional":true,"type":"string"},{"field":"x_2","optional":true,"type":"double"}],"type":"struct"}],"type":"struct"},` +
			`"payload":{"after":{"x":1,"prediction":"yes","x_2":0.5},"op":"c"}}`
		if string(got) != want {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
	}
}
