package completion

import (
	"fmt"
	"strings"
)

// cases returns the common part of the scripts for bash and zsh. It sets
// choices according to the command, which is the name of a program or the words
// after "jubatus".
func cases(all []entry) string {
	commands, _ := names(all)
	var b strings.Builder
	fmt.Fprintf(&b, "  case $command in\n    '') choices='%s --help --version' ;;\n", commands)
	for _, c := range all {
		fmt.Fprintf(&b, "    '%s') choices='%s' ;;\n", c.name, c.words())
		if len(c.commands) > 0 {
			// What follows the subcommand is not part of the command.
			fmt.Fprintf(&b, "    '%s '*) choices='' ;;\n", c.name)
		}
	}
	b.WriteString("  esac\n")
	return b.String()
}

func bash(all []entry) string {
	_, programs := names(all)
	return `_jubatus() {
  local current=${COMP_WORDS[COMP_CWORD]} command=${COMP_WORDS[0]##*/} choices=
  if [[ $command == jubatus ]]; then
    command=
    if (( COMP_CWORD > 1 )); then command=${COMP_WORDS[1]}; fi
    if [[ $command =~ ^(` + groups(all) + `)$ && COMP_CWORD -gt 2 && ${COMP_WORDS[2]} != -* ]]; then command+=" ${COMP_WORDS[2]}"; fi
  fi
` + cases(all) + `  COMPREPLY=($(compgen -W "$choices" -- "$current"))
}
complete -o default -F _jubatus jubatus ` + programs + "\n"
}

func zsh(all []entry) string {
	_, programs := names(all)
	return `_jubatus() {
  local command=${words[1]:t} line=("${words[@]}") choices=
  if [[ $command == jubatus ]]; then
    command=
    if (( CURRENT > 2 )); then command=$line[2]; fi
    if [[ $command == (` + groups(all) + `) && $CURRENT -gt 3 && $line[3] != -* ]]; then command+=" $line[3]"; fi
  fi
` + cases(all) + `  compadd -- ${=choices}
  if [[ $line[CURRENT] != -* ]]; then _files; fi
}
compdef _jubatus jubatus ` + programs + "\n"
}

func fish(all []entry) string {
	var b strings.Builder
	for _, c := range all {
		first, sub, nested := strings.Cut(c.name, " ")
		where := "__fish_seen_subcommand_from " + first
		switch {
		case nested:
			fmt.Fprintf(&b, "complete -c jubatus -f -n %s -a %s -d %s\n", quote(where), sub, quote(c.about))
			where += "; and __fish_seen_subcommand_from " + sub
		default:
			fmt.Fprintf(&b, "complete -c jubatus -f -n __fish_use_subcommand -a %s -d %s\n", c.name, quote(c.about))
		}
		for _, o := range c.options {
			text := " -l " + o.long
			if o.short != "" {
				text += " -s " + quote(o.short)
			}
			if o.value {
				text += " -r"
			}
			text += " -d " + quote(o.about) + "\n"
			b.WriteString("complete -c jubatus -n " + quote(where) + text)
			if c.program {
				b.WriteString("complete -c " + c.name + text)
			}
		}
	}
	return b.String()
}

// quote quotes a text for fish.
func quote(text string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(text) + "'"
}
