package project

import (
	"context"
	"strings"
)

// cargoManifest is a Cargo.toml.
type cargoManifest struct {
	Lints     struct{ Clippy table }
	Workspace *cargoManifest
}

func (s *survey) cargoCommands() commands {
	m := readTOML[cargoManifest](s, "Cargo.toml")
	usesClippy := m.Lints.Clippy != nil || s.has("clippy.toml", ".clippy.toml") || strings.Contains(s.read("src/lib.rs", "src/main.rs"), "clippy::")
	var scope string
	if m.Workspace != nil {
		scope = " --workspace"
		usesClippy = usesClippy || m.Workspace.Lints.Clippy != nil
	}
	c := commands{setup: "cargo fetch", test: "cargo test" + scope}
	switch reason := s.lack([]call{{"cargo-clippy"}}); {
	case !usesClippy:
	case reason != "":
		s.noteLeftOut("cargo clippy", reason)
	default:
		c.lint = "cargo clippy" + scope
	}
	return c
}

func (s *survey) cargoRegistries(context.Context) {
	const config = ".cargo/config.toml"
	s.share(tomlURLs, config) // no variable can replace a source
	s.allowFrom(tomlURLs, config)
	s.noteUnknown("Cargo") // it can't print its default index, and only an index knows where its files are
}
