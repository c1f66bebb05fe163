package journal

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// seen reads all records of a view.
func seen(t *testing.T, v *View, from uint64) ([]string, End) {
	t.Helper()
	var list []string
	end, err := v.Read(from, func(_ uint64, content []byte, _ Progress) error {
		list = append(list, string(content))
		return nil
	})
	if err != nil {
		t.Error(err)
	}
	return list, end
}

func look(t *testing.T, dir string) *View {
	t.Helper()
	v, err := Look(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(v.Close)
	return v
}

// A view shows the journal as it was, whatever another process does.
func TestViewWhileWriting(t *testing.T) {
	dir := t.TempDir()
	if got, end := seen(t, look(t, dir), 1); len(got) > 0 || end.Next != 1 {
		t.Errorf("an empty directory: %q, %+v", got, end)
	}
	l, err := Open(dir, 1, Process)
	if err != nil {
		t.Fatal(err)
	}
	l.Append([]byte("one"))
	_, cut := l.Cut()
	l.Append([]byte("two"))
	if err := errors.Join(cut, l.Commit()); err != nil {
		t.Fatal(err)
	}
	v := look(t, dir)
	l.Append([]byte("three"))
	_, cut = l.Cut()
	if err := errors.Join(cut, l.Close(), RemoveBefore(dir, 4)); err != nil {
		t.Fatal(err)
	}
	if got, end := seen(t, v, 1); !slices.Equal(got, []string{"one", "two"}) || end != (End{Next: 3}) || v.Segments != 2 {
		t.Errorf("%q, %+v in %d segments", got, end, v.Segments)
	}
	if got, _ := seen(t, v, 2); !slices.Equal(got, []string{"two"}) {
		t.Errorf("%q", got)
	}
}

// A record that is being written is neither read nor removed.
func TestViewKeepsTornEnd(t *testing.T) {
	dir := t.TempDir()
	name, whole := unsynced(t, "first", "second")
	path, torn := filepath.Join(dir, name), whole[:len(whole)-1]
	if err := os.WriteFile(path, torn, 0o400); err != nil {
		t.Fatal(err)
	}
	got, end := seen(t, look(t, dir), 1)
	if !slices.Equal(got, []string{"first"}) || end != (End{Next: 2, Incomplete: headSize + 5}) {
		t.Errorf("%q, %+v", got, end)
	}
	if after, err := os.ReadFile(path); !bytes.Equal(after, torn) || err != nil {
		t.Errorf("%d of %d bytes are left, %v", len(after), len(torn), err)
	}
}
