package files

import (
	"strings"
	"testing"
)

func TestFits(t *testing.T) {
	const gb = 1 << 30
	for _, test := range []struct {
		size, free, total int64
		want              bool
	}{
		{gb, 100 * gb, 200 * gb, true},
		{gb, 2 * gb, 200 * gb, true},
		{gb + 1, 2 * gb, 200 * gb, false},
		{gb, gb + gb/4, 4 * gb, true},
		{gb, gb + gb/8, 4 * gb, false},
		{2 * gb, gb, 200 * gb, false},
		{gb, 0, 0, true},
	} {
		if got := fits(test.size, test.free, test.total); got != test.want {
			t.Errorf("%d MB on a disk with %d of %d MB free: %v", test.size>>20, test.free>>20, test.total>>20, got)
		}
	}
	if err := CheckSpace(t.TempDir(), 1<<60); err == nil || !strings.Contains(err.Error(), "not enough disk space") {
		t.Error(err)
	}
}
