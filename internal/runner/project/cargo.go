package project

import "context"

func (s *survey) cargoCommands() (setup, check string) { return "cargo fetch", "cargo test" }

func (s *survey) cargoRegistries(context.Context) {
	const config = ".cargo/config.toml"
	s.share(config) // no variable can replace a source
	s.allowFrom(tomlURL, config)
	s.noteUnknown("Cargo") // it can't print its default index, and only an index knows where its files are
}
