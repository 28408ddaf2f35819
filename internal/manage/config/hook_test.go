package config

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestHookFields(t *testing.T) {
	t.Parallel()
	const project = "https://github.com/orgs/octo/projects/5"
	for name, c := range map[string]struct {
		spec  trigger.HookSpec
		field string // "" if nothing is wrong
	}{
		"all of an owner":            {trigger.HookSpec{Repositories: []string{"octo/hello", "octo_corp/*"}}, ""},
		"too many":                   {trigger.HookSpec{Repositories: make([]string, repositoriesMax+1)}, "repositories"},
		"an owner alone":             {trigger.HookSpec{Repositories: []string{"octo/hello", "octo"}}, "repositories[1]"},
		"an address":                 {trigger.HookSpec{Repositories: []string{"https://github.com/octo/hello"}}, "repositories[0]"},
		"twice":                      {trigger.HookSpec{Repositories: []string{"octo/hello", "Octo/Hello"}}, "repositories[1]"},
		"a project":                  {trigger.HookSpec{Project: project}, ""},
		"a project elsewhere":        {trigger.HookSpec{Project: project, Server: "https://github.example.com"}, "project"},
		"a project there":            {trigger.HookSpec{Project: "https://github.example.com/orgs/o/projects/5", Server: "https://github.example.com/"}, ""},
		"a person's project":         {trigger.HookSpec{Project: "https://github.com/users/mona/projects/5"}, ""},
		"a person's, with an App":    {trigger.HookSpec{Project: "https://github.com/users/mona/projects/5", AppID: 7}, "project"},
		"a server with a path":       {trigger.HookSpec{Server: "https://github.example.com/api/v3"}, "server"},
		"a server without a scheme":  {trigger.HookSpec{Server: "github.example.com"}, "server"},
		"GitHub's API":               {trigger.HookSpec{Server: "https://api.github.com"}, "server"},
		"a server with a command":    {trigger.HookSpec{Server: "https://x;reboot"}, "server"},
		"a project with a command":   {trigger.HookSpec{Project: "https://x;reboot;@github.com/orgs/octo/projects/5"}, "project"},
		"checks":                     {trigger.HookSpec{AppID: 7, Writes: trigger.HookWrites{Checks: "on"}}, ""},
		"checks, but not by any App": {trigger.HookSpec{Writes: trigger.HookWrites{Checks: "on"}}, "writes.checks"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			found := checkHook(&c.spec)
			if c.field == "" {
				require.Empty(t, found)
				return
			}
			require.Len(t, found, 1)
			require.Equal(t, c.field, found[0].Field)
		})
	}
}
