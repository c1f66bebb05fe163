package modelfile

import (
	"strings"
	"testing"
)

// The bytes are those of release 1.4.0 and of the original.
func TestSystemEncodingIsUnchanged(t *testing.T) {
	config := strings.Repeat(" ", 32)
	got := Head(System{Time: 1 << 30, Type: "stat", Config: config}, nil)[headerSize:]
	if want := "\x95\x01\xce\x40\x00\x00\x00\xa4stat\xa0\xda\x00\x20" + config + "\x92\x01"; string(got) != want {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}
