//go:build race

package chaos

// buildFlags are those of the tests themselves (RACE in the Makefile), so that both share their compiled packages.
var buildFlags = []string{"-race", "-gcflags=all=-l -dwarf=false"}
