package programs

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
)

// The runtime lets garbage fill all memory up to its limit. A model that then enlarges one of its
// arrays needs the new array on top of that, and the process is killed before the garbage is
// collected. So the larger a model is, the less garbage its server allows.

const (
	defaultGCPercent = 100
	leastGCPercent   = 10
)

// gcPercent returns the GOGC that leaves as much memory free as the live heap has, or as close to that
// as is affordable.
func gcPercent(live, limit int64) int {
	return int(min(max(100*float64(limit-2*live)/float64(max(live, 1)), leastGCPercent), defaultGCPercent))
}

// paceGC adjusts the garbage collector to the memory limit after each collection, until the process
// ends, unless the user has set GOGC.
var paceGC = sync.OnceFunc(func() {
	if os.Getenv("GOGC") == "" {
		adjustGC(defaultGCPercent)
	}
})

func adjustGC(before int) {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	percent := gcPercent(int64(live[0].Value.Uint64()), debug.SetMemoryLimit(-1))
	if percent != before {
		debug.SetGCPercent(percent)
	}
	runtime.AddCleanup(new(*int), adjustGC, percent) // the next garbage collection runs this cleanup
}
