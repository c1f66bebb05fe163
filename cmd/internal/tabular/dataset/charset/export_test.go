package charset

import (
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset/rowdata"
)

// Encode converts a text to an encoding that has a name.
func (e *Encoding) Encode(t *testing.T, text string) string {
	t.Helper()
	raw, err := e.stated.NewEncoder().String(text)
	if err != nil {
		t.Fatalf("%q in %s: %v", rowdata.Short(text), e.stated.name, err)
	}
	return raw
}
