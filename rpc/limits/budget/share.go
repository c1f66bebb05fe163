package budget

import "unsafe"

// shared identifies a part of replies by its address and size.
type shared struct {
	first *byte
	size  int
}

// Share counts a part of a reply. One that several replies have in common counts once. It
// returns an error if there is no memory for a new one, unless forced. Otherwise, Unshare
// must be called later.
func (b *Budget) Share(part []byte, force bool) error {
	if b == nil || len(part) == 0 {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.shared[key(part)] == 0 {
		if !force {
			if err := b.reply(int64(len(part))); err != nil {
				return err
			}
		}
		b.add(int64(len(part)))
	}
	b.shared[key(part)]++
	return nil
}

func key(part []byte) shared { return shared{unsafe.SliceData(part), len(part)} }

// Unshare reverses a call of Share that returned no error.
func (b *Budget) Unshare(part []byte) {
	if b == nil || len(part) == 0 {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.shared[key(part)]--; b.shared[key(part)] == 0 {
		delete(b.shared, key(part))
		b.add(-int64(len(part)))
	}
}
