package cert

import (
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/jubatus/jubatus-go/internal/files"
)

// PendingFile has the request and the key of a machine that has begun to join a cluster, until it has its certificate.
const PendingFile = "pending.pem"

// PendingRequest returns the request and the key in a folder's PendingFile, and whether it has created them.
func PendingRequest(dir string) (request, key []byte, created bool, err error) {
	path := filepath.Join(dir, PendingFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		if request, key, err = NewRequest(); err != nil {
			return nil, nil, false, err
		}
		if err := files.MkdirAll(dir); err != nil {
			return nil, nil, false, err
		}
		return request, key, true, files.Replace(path, slices.Concat(request, key))
	}
	if err != nil {
		return nil, nil, false, err
	}
	block, key := pem.Decode(text)
	if _, err := ParseKey(key); block == nil || err != nil {
		return nil, nil, false, fmt.Errorf("%s is damaged: delete it", path)
	}
	return pem.EncodeToMemory(block), key, false, nil
}
