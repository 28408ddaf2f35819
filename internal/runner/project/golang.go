package project

import (
	"context"
	"encoding/json"
	"strings"
)

var goVariables = []string{"GOPROXY", "GOSUMDB", "GOPRIVATE", "GONOPROXY", "GONOSUMDB", "GOINSECURE"}

func (s *survey) goCommands() (setup, check string) {
	if !s.has("vendor/modules.txt") {
		setup = "go mod download"
	}
	return setup, "go test ./..."
}

func (s *survey) goRegistries(ctx context.Context) {
	unset := []string{"GOENV=off"}
	for _, name := range goVariables {
		unset = append(unset, name+"=")
	}
	own := s.goSettings(ctx, nil)
	if own == nil {
		s.noteUnknown("Go")
		return
	}
	defaults := s.goSettings(ctx, unset)
	for _, name := range goVariables {
		if own[name] != defaults[name] {
			s.set(name, own[name])
		}
	}
	s.allow(own["GOPROXY"])
	for _, proxy := range strings.FieldsFunc(withoutCredentials(own["GOPROXY"]), func(r rune) bool { return r == ',' || r == '|' }) {
		s.allowGoServer(proxy)
		s.show(proxy)
	}
	if database := strings.Fields(own["GOSUMDB"]); len(database) > 0 { // NAME[+KEY] [URL]
		server, _, _ := strings.Cut(withoutCredentials(database[len(database)-1]), "+")
		s.allowGoServer(server)
	}
	if own["GONOPROXY"] != "" || own["GOPROXY"] == "direct" {
		s.note("Go fetches some modules without a proxy. Add their hosts to `sandbox-host`, and any login in `triggerd bots shell`.")
	}
	s.noteNetrc()
}

// allowGoServer allows a server whose scheme may be omitted. Words such as "off" are none.
func (s *survey) allowGoServer(server string) {
	if strings.Contains(server, ".") && !strings.Contains(server, "://") {
		server = "https://" + server
	}
	s.allow(server)
}

func (s *survey) goSettings(ctx context.Context, env []string) (settings map[string]string) {
	out := s.ask(ctx, env, "go", append([]string{"env", "-json"}, goVariables...)...)
	_ = json.Unmarshal([]byte(out), &settings) // nil if Go is missing
	return settings
}
