package config

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path"
	"regexp"
	"strings"
)

// This file finds options of MeCab in a configuration that change the original's features, but that
// the built-in splitter ignores. They cause no error, because stored models contain their configuration
// and must still open.

// MecabWarnings returns a message for each string type that has such options and is used by a rule.
func MecabWarnings(configuration []byte) (warnings []string) {
	var c struct {
		Converter struct {
			Types map[string]struct{ Path, Arg string } `json:"string_types"`
			Rules []struct{ Type string }               `json:"string_rules"`
		}
	}
	_ = json.NewDecoder(bytes.NewReader(configuration)).Decode(&c) // the engine reports an invalid configuration
	for _, rule := range c.Converter.Rules {
		t := c.Converter.Types[rule.Type]
		delete(c.Converter.Types, rule.Type) // several rules can use it
		if path.Base(t.Path) != "libmecab_splitter.so" || !changesWords(t.Arg) {
			continue
		}
		warnings = append(warnings, fmt.Sprintf("the MeCab options %.200q of the string type %.100q are ignored: text is always split with the "+
			"built-in IPA dictionary. A model that the original trained with these options has learned other words; train it again", t.Arg, rule.Type))
	}
	return warnings
}

// ipaDirectory matches the usual names of the IPA dictionary's directory.
var ipaDirectory = regexp.MustCompile(`^(mecab-)?ipadic(-[0-9.]+)*([-_]utf-?8)?$`)

// changesWords reports whether MeCab may find other words with these options than with its IPA dictionary alone.
func changesWords(arg string) bool {
	for rest := strings.Fields(arg); len(rest) > 0; {
		var name, value string
		name, value, rest = cutOption(rest)
		switch name {
		case "-d", "--dicdir":
			if !ipaDirectory.MatchString(path.Base(value)) {
				return true
			}
		case "-O", "--output-format-type", "-F", "--node-format", "-U", "--unk-format",
			"-B", "--bos-format", "-E", "--eos-format", "-b", "--input-buffer-size":
			// These options only affect how MeCab reads and prints text.
		default:
			return true
		}
	}
	return false
}

// cutOption splits off the first option, written as -n VALUE, -nVALUE, --name VALUE or --name=VALUE.
func cutOption(words []string) (name, value string, rest []string) {
	name, rest = words[0], words[1:]
	if strings.HasPrefix(name, "--") {
		if name, value, attached := strings.Cut(name, "="); attached {
			return name, value, rest
		}
	} else if len(name) > 2 {
		return name[:2], name[2:], rest
	}
	if len(rest) == 0 {
		return name, "", nil
	}
	return name, rest[0], rest[1:]
}
