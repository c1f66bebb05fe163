package routes

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"os"

	"github.com/jubatus/jubatus-go/internal/files"
)

// load reads the recorded routes from t.File. A missing or damaged file is not fatal.
func (t *Table) load() {
	if t.File == "" || t.written != nil {
		return
	}
	text, err := os.ReadFile(t.File)
	if err == nil {
		err = json.Unmarshal(text, &t.known)
	}
	t.written = text
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.known = record{}
		t.Log.Warn("the gateway's recorded routes cannot be read: " + err.Error())
	}
	t.Pairs.Set(t.known.Pairs)
}

// save queues the routes for write if they have changed. It never blocks, so that routing stays current while the disk hangs.
func (t *Table) save(unwritten chan []byte) {
	text, _ := json.Marshal(t.known) // it has only strings and integers
	if t.File == "" || bytes.Equal(text, t.written) {
		return
	}
	t.written = text

	select {
	case <-unwritten: // drop the older record that is still queued
	default:
	}
	unwritten <- text
}

// write replaces the file with each record until the channel is closed. After a failure, as on a full disk, the next
// change tries again.
func (t *Table) write(unwritten <-chan []byte) {
	for text := range unwritten {
		files.Await(t.File)
		if err := files.Replace(t.File, text); err != nil {
			t.Log.Warn("the gateway's routes cannot be recorded: " + err.Error())
		}
	}
}
