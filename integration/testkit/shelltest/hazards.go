package shelltest

import (
	"regexp"
	"slices"
	"strings"
)

// Hazards returns the reasons why a command would not work as intended when it is pasted on Linux or macOS.
func Hazards(command string) []string {
	hazards := syntaxHazards(command)
	for _, option := range gnuOnly {
		if found := option.FindString(command); found != "" {
			hazards = append(hazards, "macOS lacks "+strings.TrimLeft(found, " |;&("))
		}
	}
	return hazards
}

// gnuOnly matches the programs and options that the BSD tools and the bash of macOS lack.
var gnuOnly = []*regexp.Regexp{
	program(`(nproc|timeout|tac|shuf|realpath|mapfile|readarray)\b`),
	program(`(cat|cp|cut|date|du|head|ln|ls|mkdir|mv|paste|rm|sed|seq|stat|tail|tee|tr|uniq|wc|xargs)( [^|;&\n]*)? --[a-z]`),
	program(`sed (-\w+ )*(-i |-[rz] |['"]?[\d$]*[aic] )`),
	program(`(grep -\w*P|date -d|stat -c|head -n -|base64 -w|xargs -d|du -b|cp -\w*[tT] )`),
	program(`source <\(`),
}

// program matches a pattern where a command begins.
func program(pattern string) *regexp.Regexp {
	return regexp.MustCompile(`(?m)(^|[|;&(] *|\bdo )` + pattern)
}

var (
	// inert matches what no shell expands in a surprising way: escaped characters, arithmetic, parameters and tests.
	inert = regexp.MustCompile(`(?s)^(\\.|\$\(\(.*?\)\)|\$\{.*?\}|\$[?#*!]|\[\[? |! )`)
	// hereDocument matches the start of a quoted here-document, and captures its delimiter.
	hereDocument = regexp.MustCompile(`^<<'(\w+)'\n`)
	// filePattern matches the rest of an intentional glob pattern, recognized by its file extension.
	filePattern = regexp.MustCompile(`^\*[\w-]*\.\w+(\s|$)`)
)

// syntaxHazards finds characters that lack the quotes which interactive bash or zsh need.
func syntaxHazards(command string) (hazards []string) {
	var open []byte // the double quotes and parentheses around the present position
	for i := 0; i < len(command); i++ {
		rest := command[i:]
		quoted := len(open) > 0 && open[len(open)-1] == '"'
		beginsWord := i == 0 || strings.ContainsRune(" \n", rune(command[i-1]))

		switch c := rest[0]; {
		case inert.MatchString(rest):
			i += len(inert.FindString(rest)) - 1
		case c == '!':
			hazards = append(hazards, "! recalls an earlier command")
		case c == '"' && quoted, c == ')' && !quoted && len(open) > 0:
			open = open[:len(open)-1]
		case c == '"', c == '(' && (!quoted || command[i-1] == '$'):
			open = append(open, c)
		case quoted:
		case c == '\'':
			length := strings.IndexByte(rest[1:], '\'')
			if length < 0 {
				return append(hazards, "a quotation does not end")
			}
			i += length + 1
		case hereDocument.MatchString(rest):
			_, after, _ := strings.Cut(rest, "\n"+hereDocument.FindStringSubmatch(rest)[1]+"\n")
			i = len(command) - len(after) - 1
		case c == '#' && beginsWord:
			return append(hazards, "zsh has no comments")
		case c == '=' && beginsWord && !strings.HasPrefix(rest, "= "):
			hazards = append(hazards, "zsh replaces =NAME with the path of a program")
		case c == '?', c == '[', c == '*' && !filePattern.MatchString(rest):
			hazards = append(hazards, "zsh refuses the pattern "+string(c)+" if no file matches")
		}
	}

	if slices.Contains(open, '"') {
		hazards = append(hazards, "a quotation does not end")
	}
	return hazards
}
