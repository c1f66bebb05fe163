package coord

import "sync"

// maxMissingDirs is how many missing directories are cached.
const maxMissingDirs = 1024

// A missingDirCache remembers directories that do not exist. It is cleared whenever the parent of any of them changes.
// The zero value is ready to use.
type missingDirCache struct {
	mu   sync.RWMutex
	dirs map[string]bool

	// watchedParents has the parent directories that are being watched.
	watchedParents map[string]bool

	// clearCount counts how often the cache has been cleared. addUnlessInvalidated uses it to detect that a directory
	// may have been created since the caller read it.
	clearCount int
}

// has reports whether dir is known to be missing. It also returns how often the cache has been cleared so far, which
// the caller passes to addUnlessInvalidated after it has read dir.
func (m *missingDirCache) has(dir string) (known bool, changes int) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.dirs[dir], m.clearCount
}

// addUnlessInvalidated records that dir is missing. changes is the count that missingDirCache.has returned before dir
// was read. If the cache has been cleared since, dir may exist now, and nothing is recorded. If the result is true, the
// caller must begin to watch the parent of dir, and call forgetAllDirs at every change.
func (m *missingDirCache) addUnlessInvalidated(dir string, changes int) (watch bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if above := parentPath(dir); !m.watchedParents[above] {
		if m.watchedParents == nil {
			m.dirs, m.watchedParents = map[string]bool{}, map[string]bool{}
		}
		m.watchedParents[above] = true

		// Do not record dir yet. That would be useless, because a new watch always fires once and so clears the cache.
		return true
	}
	if m.clearCount != changes {
		return false
	}
	if len(m.dirs) >= maxMissingDirs {
		clear(m.dirs)
	}
	m.dirs[dir] = true
	return false
}

// forgetAllDirs clears the cache after a change.
func (m *missingDirCache) forgetAllDirs() {
	m.mu.Lock()
	defer m.mu.Unlock()
	clear(m.dirs)
	m.clearCount++
}
