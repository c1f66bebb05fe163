package unshared

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/internal/files"
)

// The two latest parts that were set aside stay, and so does an older one that is much larger. A link displaces none of them.
func TestOlderPartsAreDeleted(t *testing.T) {
	p := newProcess(t)
	part := p.persister().file
	p.must(os.Symlink("nowhere", p.SavePath+".9"+files.PreviousSuffix))
	p.must(part.setAside())

	large := strings.Repeat("large", 10)
	for i, text := range []string{large, "a", "b", "c"} {
		p.writePart(text, began.Add(time.Duration(i)*time.Minute))
		p.must(part.setAside())
	}

	p.expectParts(large, "b", "c")
}

// A file that is damaged or missing has no size, so it displaces no model.
func TestSizeOfADamagedModel(t *testing.T) {
	p := newProcess(t)
	if size := ModelSize(p.SavePath); size != 0 {
		t.Errorf("a missing file has the size %d", size)
	}

	p.must(os.WriteFile(p.SavePath, make([]byte, 1000), 0o600))
	if size := ModelSize(p.SavePath); size != 0 {
		t.Errorf("a damaged file has the size %d", size)
	}
}
