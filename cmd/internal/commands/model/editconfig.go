package model

import (
	"os"

	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
)

// withConfig returns a model file with an edited configuration.
func withConfig(content []byte, edit func(string) string) ([]byte, error) {
	f, err := modelfile.Parse(content)
	if err != nil {
		return nil, err
	}
	model, err := f.Model()
	if err != nil {
		return nil, err
	}

	f.System.Config = edit(f.System.Config)
	return append(modelfile.Head(f.System, model.Rest()), model.Rest()...), nil
}

// editConfig applies withConfig to a file.
func editConfig(path string, edit func(string) string) error {
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if content, err = withConfig(content, edit); err != nil {
		return err
	}
	return files.Replace(path, content)
}
