package programs

import "testing"

func TestParseSize(t *testing.T) {
	for text, want := range map[string]int64{
		"512MB": 512 << 20, "512M": 512 << 20, "512MiB": 512 << 20, "2g": 2 << 30, "1.5 GB": 3 << 29,
		"1TiB": 1 << 40, "536870912": 512 << 20, "536870912B": 512 << 20,
	} {
		if got, err := parseSize(text); err != nil || got != want {
			t.Errorf("%q: %d, %v, want %d", text, got, err, want)
		}
	}
	for _, text := range []string{"2", "GB", "-2GB", "2GBB", "2PB", "2 G B", "1e400GB", "NaNGB", "2IB", "99999999TB", "\x00"} {
		if got, err := parseSize(text); err == nil {
			t.Errorf("%q: %d", text, got)
		}
	}
}
