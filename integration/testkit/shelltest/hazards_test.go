package shelltest

import (
	"os/exec"
	"testing"
)

// The harmless commands print what a script would. The others fail or print something else in one of the shells.
var (
	harmless = []string{
		`echo a#b 'etcd?' "[::1]:1" \* '!x' a=b`,
		`echo "$(echo "it's" | (read -r x; echo "$x?"))" $((2*3)) "${X:-[y]}" $?`,
		"while read -r x; do echo \"$x\"; done <<'END'\n# it's [!]\nEND\necho done",
		": '\n# a note\n'\n[ a = a ] && echo yes",
	}
	hazardous = []string{
		`echo a # b`, `echo it's`, `echo "a`, `echo localhost/x?y`, `echo [::1]:1`, `echo --key *`, `echo "a!b"`, `echo =x`, `echo "$(echo a?)"`,
	}
)

func TestSyntaxHazards(t *testing.T) {
	for _, command := range harmless {
		if got := Hazards(command); got != nil {
			t.Errorf("%s: %q", command, got)
		}
	}
	for _, command := range hazardous {
		if Hazards(command) == nil {
			t.Errorf("%s has no hazard", command)
		}
	}
}

// The hazards are those of the real shells.
func TestShellsAgree(t *testing.T) {
	Each(t, func(t *testing.T, s Shell) {
		worksAsInScript := func(command string) bool {
			script := exec.CommandContext(t.Context(), "/bin/sh", "-c", command)
			script.Dir = t.TempDir()
			want, _ := script.Output() // the output tells enough

			shell := exec.CommandContext(t.Context(), s.Name, s.Options...)
			shell.Dir = script.Dir
			got, err := Paste(shell, command)
			return err == nil && got == string(want)
		}

		for _, command := range harmless {
			if !worksAsInScript(command) {
				t.Errorf("%s does not work", command)
			}
		}
		for _, command := range hazardous {
			if s.Name == "zsh" && worksAsInScript(command) {
				t.Errorf("%s works", command)
			}
		}
	})
}

func TestGNUOnly(t *testing.T) {
	for command, want := range map[string]bool{
		`seq 3 | sed '1i name'`: true, `sed -i s/a/b/ x`: true, `a && grep -oP x`: true, `ls a --color`: true, `make -j$(nproc)`: true,
		`timeout 1 x`: true, `source <(x)`: true,
		`sed s/a/b/ x | curl --fail x`: false, `sed -i.orig s/a/b/ x`: false, `x --timeout 1`: false, `grep -cE 'a|b'`: false,
	} {
		if got := Hazards(command); (got != nil) != want {
			t.Errorf("%s: %q", command, got)
		}
	}
}
