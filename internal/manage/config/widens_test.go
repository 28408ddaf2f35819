package config

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestWidens(t *testing.T) {
	t.Parallel()
	const project = "https://github.com/orgs/octo/projects/5"
	of := func(repositories ...string) trigger.HookSpec { return trigger.HookSpec{Repositories: repositories} }
	onProject := func(url string, repositories ...string) trigger.HookSpec {
		return trigger.HookSpec{Project: url, Repositories: repositories}
	}
	for name, c := range map[string]struct {
		was, next trigger.HookSpec
		want      bool
	}{
		"another spelling":              {of("octo/a", "octo/b"), of("Octo/B", "octo/a"), false},
		"fewer repositories":            {of("octo/a", "octo/b"), of("octo/b"), false},
		"one of an owner's":             {of("octo/*"), of("octo/a"), false},
		"still no list":                 {of(), of(), false},
		"only the project":              {onProject(project, "octo/a"), onProject(project), false},
		"no project":                    {onProject(project, "octo/a"), of("octo/a"), false},
		"an App that follows nothing":   {trigger.HookSpec{AppID: 1, Repositories: []string{"octo/a"}}, trigger.HookSpec{AppID: 1}, false},
		"a repository of the owner":     {of("octo/a"), of("octo/a", "octo/b"), true},
		"a replaced repository":         {of("octo/a"), of("dev/diary"), true},
		"all of the owner's":            {of("octo/a"), of("octo/*"), true},
		"all that send webhooks":        {of("octo/a"), of(), true},
		"all instead of the project":    {onProject(project), of(), true},
		"the first list":                {of(), of("octo/a"), true},
		"a team":                        {of("ENG"), of("ENG", "HR"), true},
		"a project":                     {of("octo/*"), onProject(project, "octo/*"), true},
		"another project":               {onProject(project), onProject(project + "1"), true},
		"a repository beside a project": {onProject(project), onProject(project, "octo/a"), true},
	} {
		assert.Equal(t, c.want, Widens(&c.was, &c.next), name)
	}
}
