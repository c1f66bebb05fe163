package rowdata

import (
	"math"
	"sync"

	"github.com/jubatus/jubatus-go/internal/procinfo"
)

// Room returns how many bytes of files this process can keep in memory without being killed.
var Room = sync.OnceValue(func() int { return roomIn(procinfo.MemoryLimit()) })

// roomIn computes Room from the memory of a container or a machine, which is 0 if it is not known. The rest of the
// memory is for the program, a model, and garbage.
func roomIn(memory uint64) int {
	const program = 128 << 20
	if memory == 0 {
		return math.MaxInt
	}
	size := int(min(memory, math.MaxInt))
	spare := size - program
	return max(spare-spare/3, size/8)
}
