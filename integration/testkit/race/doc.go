// Package race reports whether tests run with the race detector. It makes
// programs ten times slower and causes additional allocations, so tests then
// use less data and skip measurements.
package race
