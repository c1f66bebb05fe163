package files

import (
	"io/fs"
	"os"
)

// othersWrite is the permission with which every account can put files into a folder.
const othersWrite = 0o002

// Planted reports whether another account than this process's and root owns a file in a folder that everyone can write,
// such as /tmp. Elsewhere, only trusted accounts can have put it there, and network file systems may change its owner.
func Planted(dir string, file fs.FileInfo) bool {
	folder, err := os.Stat(dir)
	public := err != nil || folder.Mode()&othersWrite != 0
	uid := owner(file).UID
	return public && uid != 0 && uid != os.Geteuid()
}
