package githubconnect

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/provider/connection"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Follow is what of GitHub a hook follows.
type Follow struct {
	Server string // "" for github.com
	// HasAddress says that an address names the server. Names alone may be on any.
	HasAddress   bool
	Repositories []string
	Project      string
}

// ParseFollow reads what people write: octo/hello, octo or octo/* for all of an owner, or the address of
// a repository, an owner or a project. The error is a *tracker.FieldError for "follow".
func ParseFollow(what []string) (f Follow, err error) {
	for i, text := range what {
		fault := func(want string) error {
			return tracker.Fieldf("follow["+strconv.Itoa(i)+"]", "%s", want)
		}
		a, err := address.ParseAtRoot(text)
		if err != nil {
			return Follow{}, fault(err.Error())
		}
		if a.Server != "" {
			server := a.Server
			if server == address.DotCom {
				server = ""
			}
			if f.HasAddress && !strings.EqualFold(server, f.Server) {
				return Follow{}, fault("is on a different server than the previous entries: connect it separately")
			}
			f.Server = server
			f.HasAddress = true
		}
		switch {
		case a.Project == "":
			f.Repositories = append(f.Repositories, a.Repository())
		case f.Project != "":
			return Follow{}, fault("is a second project: a board follows one")
		case a.Server == "":
			return Follow{}, fault("must be the full URL of the project, such as https://github.com/orgs/octo/projects/5")
		default:
			f.Project = a.Server + a.Project
		}
	}
	return f, nil
}

// Title returns the name of the first repository, or its owner if all are followed, for a new board.
func (f *Follow) Title() string {
	if len(f.Repositories) == 0 {
		return ""
	}
	owner, name, _ := strings.Cut(f.Repositories[0], "/")
	if name == "*" {
		return owner
	}
	return name
}

// Owners returns the owners of the project and the repositories, each once.
func (f *Follow) Owners() []string {
	return (&trigger.HookSpec{Repositories: f.Repositories, Project: f.Project}).Owners()
}

// Owner returns the first of the Owners; "" if there is none.
func (f *Follow) Owner() string {
	if all := f.Owners(); len(all) > 0 {
		return all[0]
	}
	return ""
}

// SameServer reports whether the hook is on the server of what is followed.
func (f *Follow) SameServer(hook *trigger.HookSpec) bool {
	return strings.EqualFold(hook.ServerURL(), (&trigger.HookSpec{Server: f.Server}).ServerURL())
}

// MayLink reports whether a hook that is being connected may read pull requests, and so can link them.
// have is the stored hook or nil, and token is its new token or "". Without any token it may: its
// webhook or App is still to be created, with what linking needs.
func (c *Connector) MayLink(ctx context.Context, have *trigger.Hook, spec *trigger.HookSpec, token string) bool {
	switch {
	case token == "" && (have == nil || have.Token == ""):
		return true
	case spec.AppID != 0 || len(spec.Owners()) == 0:
		return spec.PullRequests // an installed App has only the permissions and events of its manifest
	}
	client := githubapi.New(c.Transport, spec.Server, token)
	var err error
	if token == "" {
		if client, err = c.Access.Background(ctx, have, ""); err != nil {
			return false
		}
	}
	repos := make([]githubapi.Repository, 1)
	if len(spec.Repositories) > 0 && !strings.HasSuffix(spec.Repositories[0], "/*") {
		repos[0], err = client.Repository(ctx, spec.Repositories[0])
	} else {
		repos, err = client.Repositories(ctx, spec.Owners()[0])
	}
	if err == nil {
		repos, err = client.Changed(ctx, repos[:min(len(repos), connection.CheckedMax)], true, time.Time{})
	}
	for _, r := range repos {
		if r.PullsDenied {
			return false
		}
	}
	return err == nil
}
