package compat

import (
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// machines writes the directory of the first of two machines, and a backup. Their recommender has three servers, so
// its manifest and its backup record the machines. The cluster has audited commands, and a token with the role query.
func (w writer) machines(t *testing.T, dir string) {
	first := w.foundMachine(t, "--audit", auditFile)
	join := strings.Fields(w.run(t, "cert", "token"))[1:]
	other := program{w.path, t.TempDir()}
	second := other.start(t, storedServer, join, "--address", host, "--port", storedServer, "--coord_port", storedSlot+2,
		"--gateway_port", storedServer+gatewayOffset).ready(t)

	// The rows come from a file, which becomes the model's first version.
	var updates, reads []exchange
	for i := range 30 {
		id := fmt.Sprint("user", i)
		updates = append(updates, newExchange(t, "update_row", "", id, datum(map[string]any{fmt.Sprint("item", i%7): float64(i) + 0.5})))
		reads = append(reads, newExchange(t, "decode_row", spreadName, id))
	}
	file := w.saveModel(t, w.recommended(t, "recommender"), updates, storedHome)
	w.run(t, "model", "create", spreadName, "--from", file, "--servers", 3, keepLong)
	waitForCommand(t, "the cluster has settled", func() bool {
		_, err := w.try("cluster", "check")
		return err == nil
	})

	token := tokenPattern.FindString(w.run(t, "token", "add", "--role", "query", "--name", "kiosk"))
	writeFile(t, []byte(token), dir, tokenFile)
	w.run(t, "cluster", "backup", filepath.Join(dir, backupFile))
	if !strings.Contains(string(readFile(t, dir, backupFile)), `"machines"`) {
		t.Fatal("the backup records no machines")
	}

	record(t, dir, reads, func(t *testing.T) caller { return dial(t, address(storedAgent+gatewayOffset)) })
	writeJSON(t, w.history(t, spreadName), dir, historyFile)
	writeJSON(t, w.machineNames(t), dir, machinesFile)

	second.stop(t, syscall.SIGTERM)
	first.stop(t, syscall.SIGTERM)
	keepEnsemble(t, filepath.Join(storedHome, machineDir), filepath.Join(dir, machineDir))
}
