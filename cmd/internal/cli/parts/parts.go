// Package parts reads the model files that the servers of a cluster have saved, from files or pipes.
package parts

import (
	"context"
	"fmt"
	"io"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/stream"
	"github.com/jubatus/jubatus-go/learner/backup"
)

// Merge merges parts with the model files or pipes in names. It prints a warning if the model may be incomplete.
func Merge(ctx context.Context, parts []backup.Part, names []string, warnings io.Writer) (backup.Merged, error) {
	for _, name := range names {
		err := stream.Read(ctx, name, func(path string) error {
			part, err := backup.ReadPart(name, path)
			parts = append(parts, part)
			return err
		})
		if err != nil {
			return backup.Merged{}, err
		}
	}
	merged, err := backup.Merge(parts)
	if merged.Warning != "" {
		fmt.Fprintln(warnings, "warning: "+merged.Warning)
	}
	return merged, err
}

// Open calls use with the backup in a file or pipe, or with an archive of the model that is merged from model files.
func Open(ctx context.Context, names []string, warnings io.Writer, use func(*backup.Archive) error) error {
	return stream.Read(ctx, names[0], func(path string) error {
		first, err := backup.ReadPart(names[0], path)
		if err != nil && len(names) == 1 {
			a, err := backup.Open(path)
			if err != nil {
				return err
			}
			defer a.Close()
			return use(a)
		}
		if err != nil {
			return err
		}
		merged, err := Merge(ctx, []backup.Part{first}, names[1:], warnings)
		if err != nil {
			return err
		}
		return use(merged.Archive(names[0]))
	})
}
