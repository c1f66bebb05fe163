package predict

import "testing"

func TestWithAnswers(t *testing.T) {
	for object, want := range map[string]string{
		`{ }`:                                 `{"score":0.5}`,
		`{"a": {"score": [1.50, null]} }`:     `{"a": {"score": [1.50, null]},"score":0.5}`,
		`{"score": null, "sc\u006fre_2": {}}`: `{"score": null, "sc\u006fre_2": {},"score_2_2":0.5}`,
	} {
		input := []byte(object)
		if got := withAnswers(input, []string{"score"}, []any{0.5}); string(got) != want || string(input) != object {
			t.Errorf("%s: got %s and the input %s, want %s", object, got, input, want)
		}
	}
}
