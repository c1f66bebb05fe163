package rowdata

import (
	"math"
	"testing"
)

func TestRoomInAContainer(t *testing.T) {
	for megabytes, want := range map[uint64]int{0: math.MaxInt >> 20, 64: 8, 256: 85, 384: 170, 512: 256} {
		if got := roomIn(megabytes<<20) >> 20; got != want {
			t.Errorf("%d MB: room for %d, want %d", megabytes, got, want)
		}
	}
}
