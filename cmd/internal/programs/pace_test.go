package programs

import "testing"

func TestGCPercent(t *testing.T) {
	for live, want := range map[int64]int{0: 100, 300: 100, 400: 50, 500: 10, 2000: 10} {
		if got := gcPercent(live, 1000); got != want {
			t.Errorf("%d of 1000 bytes are live: got %d, want %d", live, got, want)
		}
	}
}

func TestDefaultMaxModel(t *testing.T) {
	for _, test := range []struct{ limit, available, want, inCluster int64 }{
		{0, 0, 0, 0}, {400, 0, 300, 300}, {400, 1000, 300, 125}, {900, 1000, 500, 125}, {900 << 20, 1024 << 20, 512 << 20, 320 << 20},
	} {
		alone, inCluster := defaultMaxModel(test.limit, test.available, false), defaultMaxModel(test.limit, test.available, true)
		if alone != test.want || inCluster != test.inCluster {
			t.Errorf("%+v: got %d and %d", test, alone, inCluster)
		}
	}
}
