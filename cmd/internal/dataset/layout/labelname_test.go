package layout_test

import (
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
)

func TestLabelNamedLikeValue(t *testing.T) {
	const mails, numbers = "win some free pills,spam\nlunch in room four,ham\n", "1,2,spam\n3,4,ham\n"
	for _, test := range []struct {
		text  string
		known []string
		want  bool
	}{
		{"text,spam\n" + mails, nil, true},
		{"mail text,Spam\n" + strings.ReplaceAll(mails, "spam", "Spam"), nil, true},
		{"links,size,spam\n" + numbers, nil, true},
		{"buy cheap watches,spam\n" + mails, nil, false},
		{"5,6,spam\n" + numbers, nil, false},
		{"unknown,?,spam\n" + numbers, nil, false},
		{"hello,spam\n" + mails, []string{"text"}, false},
	} {
		d, err := dataset.Open(t.Context(), strings.NewReader(test.text), dataset.Options{Label: "spam", Names: append(test.known, "spam")})
		if err != nil || d.Named() != test.want {
			t.Errorf("%q: the columns are %q; %v", test.text, d.Names(), err)
		}
	}
}
