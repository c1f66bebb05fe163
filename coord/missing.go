package coord

import "sync"

// maxMissing is how many missing directories are cached.
const maxMissing = 1024

// missingCache is a cache of directories that do not exist. It is cleared when
// something changes in the parent of one of them. The zero missing is empty and
// ready for use.
type missingCache struct {
	mu      sync.RWMutex
	dirs    map[string]bool
	parents map[string]bool // which are watched
	changes int
}

// has reports whether a directory is known to be missing, and returns the number
// of changes so far.
func (m *missingCache) has(dir string) (known bool, changes int) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.dirs[dir], m.changes
}

// add records that a directory was missing when there had been this number of
// changes, unless there are more by now. It reports whether the caller must begin
// to watch the parent, and call forget at every change.
func (m *missingCache) add(dir string, changes int) (watch bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if above := parent(dir); !m.parents[above] {
		if m.parents == nil {
			m.dirs, m.parents = map[string]bool{}, map[string]bool{}
		}
		m.parents[above] = true
		return true // the new watch causes a call of forget, so nothing can be recorded yet
	}
	if m.changes != changes {
		return false
	}
	if len(m.dirs) >= maxMissing {
		clear(m.dirs)
	}
	m.dirs[dir] = true
	return false
}

// forget clears the cache after a change.
func (m *missingCache) forget() {
	m.mu.Lock()
	defer m.mu.Unlock()
	clear(m.dirs)
	m.changes++
}
