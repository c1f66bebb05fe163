// Package standard contains the plugins that are part of the program, under
// the names of the original's libraries.
package standard

import (
	"fmt"
	"os"

	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/features/plugin"
	"github.com/jubatus/jubatus-go/learner/features/plugin/images"
	"github.com/jubatus/jubatus-go/learner/features/plugin/mecab"
)

type (
	stringFeatures = map[string]func(plugin.Params) (plugin.StringFeature, error)
	numFeatures    = map[string]func(plugin.Params) (plugin.NumFeature, error)
	numFilters     = map[string]func(plugin.Params) (plugin.NumFilter, error)
	binaryFeatures = map[string]func(plugin.Params) (plugin.BinaryFeature, error)
)

// maxFile is the maximum size of a file that a remote configuration names.
const maxFile = 64 << 20

// Plugins returns a registry of the standard plugins, to which the caller may
// add. If remote is true, they only read files that all users can read.
func Plugins(remote bool) plugin.Registry {
	read := os.ReadFile
	if remote {
		read = func(path string) ([]byte, error) {
			text, err := files.ReadPublic(path, maxFile)
			if err != nil {
				err = fmt.Errorf("a cluster's configuration can only name public files: %w", err)
			}
			return text, err
		}
	}
	return plugin.Registry{
		"libmecab_splitter.so":        mecab.Library(),
		"libux_splitter.so":           {StringFeatures: stringFeatures{"create": func(p plugin.Params) (plugin.StringFeature, error) { return newKeywords(p, read) }}},
		"libimage_feature.so":         images.Library(),
		"libpython_bridge.so":         pythonBridge(),
		"libword_ngram.so":            {StringFeatures: stringFeatures{"create": newWordNgram}},
		"libnormalize_num_feature.so": {NumFeatures: numFeatures{"create": newNormalizeFeature}},
		"libnormalize_num_filter.so":  {NumFilters: numFilters{"create": newNormalizeFilter}},
	}
}
