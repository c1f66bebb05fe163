package top

import (
	"fmt"
	"strings"
)

// gauge returns a bar of a width, filled to a share.
func gauge(share float64, width int) string {
	eighths := int(min(max(share, 0), 1)*float64(width)*8 + 0.5)
	bar := strings.Repeat("█", eighths/8)
	if rest := eighths % 8; rest > 0 {
		bar += string([]rune("▏▎▍▌▋▊▉")[rest-1])
	}
	return bar + strings.Repeat(" ", width-len([]rune(bar)))
}

// span formats a duration in seconds.
func span(s float64) string {
	switch {
	case s < 120:
		return fmt.Sprintf("%.0f s", max(s, 0))
	case s < 7200:
		return fmt.Sprintf("%.0f min", s/60)
	case s < 172800:
		return fmt.Sprintf("%.0f h", s/3600)
	default:
		return fmt.Sprintf("%.0f d", s/86400)
	}
}

// millis formats an answer time in seconds.
func millis(s float64) string {
	switch ms := 1000 * s; {
	case ms < 1:
		return fmt.Sprintf("%.2f ms", ms)
	case ms < 10:
		return fmt.Sprintf("%.1f ms", ms)
	default:
		return fmt.Sprintf("%.0f ms", ms)
	}
}

// count formats a number in at most six characters.
func count(n uint64) string {
	switch {
	case n >= 1e9:
		return fmt.Sprintf("%dG", n/1e9)
	case n >= 1e6:
		return fmt.Sprintf("%dM", n/1e6)
	default:
		return fmt.Sprint(n)
	}
}
