package fleet

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
)

// Disks returns the ids of the servers that can start from the state directories in a folder.
func Disks(folder string) (ids []string) {
	entries, _ := os.ReadDir(folder) // a machine that has never had a server has no folder
	for _, e := range entries {
		var card struct{ ID string }
		text, err := os.ReadFile(filepath.Join(folder, e.Name(), "member.json"))
		if err == nil && json.Unmarshal(text, &card) == nil && !strings.HasSuffix(e.Name(), ".old") {
			ids = append(ids, card.ID)
		}
	}
	return ids
}
