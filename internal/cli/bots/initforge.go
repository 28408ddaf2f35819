package bots

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
	"golang.org/x/term"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/runner/git"
	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// ForgeVars returns the lists of forges that the flags of init refer to.
func ForgeVars() kong.Vars {
	var all, withProjects, withLabels []string
	for _, f := range providers.Forges() {
		info := f.Info()
		all = append(all, info.Name)
		if info.Projects {
			withProjects = append(withProjects, info.Title)
		}
		if info.StatusIsLabel {
			withLabels = append(withLabels, info.Title)
		}
	}
	return kong.Vars{
		"forges":         strings.Join(all, ","),
		"forge_choice":   strings.ToLower(providers.ForgeTitles("or")),
		"project_forges": strings.Join(withProjects, " or "),
		"label_forges":   strings.Join(withLabels, " and "),
	}
}

// repository is what init sets up.
type repository struct {
	forge provider.Publisher
	// name is OWNER/NAME, and page its URL. project is the URL of a project, if one was given.
	name, page, project string
	// hook is the connection that already follows it, or nil.
	hook *api.Hook
	// runnerFlags say what the runner can't read from origin.
	runnerFlags []runnerFlag
}

// findRepository finds the repository, its forge and a token that may see it. It changes nothing.
func (c *InitCmd) findRepository(ctx context.Context, std output.Streams, top string, hooks []api.Hook) (*repository, error) {
	remotes, err := (&git.Repo{Tree: git.Tree{Dir: top}}).Remotes(ctx)
	if err != nil {
		return nil, err
	}
	origin := append(remotes, git.Remote{})[0]
	r := &repository{}
	remote, err := c.chooseRemote(ctx, std, top, origin, r)
	if err != nil {
		return nil, err
	}
	if r.forge, err = c.findForge(ctx, std, remote, hooks); err != nil {
		return nil, err
	}
	if err := r.checkSubPath(r.forge.Server()); err != nil {
		return nil, err
	}
	if r.project != "" && !r.forge.Info().Projects {
		return nil, fmt.Errorf("only a repository on %s can use a project, and %s is on %s", ForgeVars()["project_forges"], remote.Repository, r.forge.Info().Title)
	}
	r.forge.Token().Find(ctx)
	if upstream := upstreamOf(remote, remotes); upstream != "" {
		err = r.useForkOrUpstream(ctx, std, hooks, remote.Repository, upstream)
	} else {
		err = r.use(ctx, std, hooks, remote.Repository)
	}
	if err != nil {
		return nil, err
	}
	if len(remotes) > 1 && origin.Name != "origin" {
		std.Note("The runner pushes to origin, which this clone lacks. Choose a remote, as in `git remote rename %s origin`.", output.ShellWord(origin.Name))
	}
	isForge := func(server string) bool {
		return providers.Publisher(r.forge.Info().Name, server).Server() == r.forge.Server()
	}
	if !slices.ContainsFunc(origin.Servers(), isForge) {
		r.runnerFlags = append(r.runnerFlags, runnerFlag{"forge-url", r.forge.Server()})
	}
	if !slices.ContainsFunc(remotes, func(o git.Remote) bool { return o.Repository == r.name }) {
		r.runnerFlags = append(r.runnerFlags, runnerFlag{"repository", r.name})
	}
	return r, nil
}

// upstreamOf returns the repository of the remote upstream, if chosen may be a fork of it. It returns "" for a
// repository that the user has named.
func upstreamOf(chosen git.Remote, remotes []git.Remote) string {
	if chosen.Name == "" {
		return ""
	}
	for _, remote := range remotes {
		if remote.Name == "upstream" && remote.SameHost(chosen) && remote.Repository != chosen.Repository {
			return remote.Repository
		}
	}
	return ""
}

// useForkOrUpstream selects a fork that has issues of its own, or else its upstream.
func (r *repository) useForkOrUpstream(ctx context.Context, std output.Streams, hooks []api.Hook, fork, upstream string) error {
	err := r.use(ctx, std, hooks, fork)
	if errors.Is(err, provider.ErrIssuesOff) {
		std.Note("Using upstream, %s, because %s has no issues.", upstream, fork)
		return r.use(ctx, std, hooks, upstream)
	}
	std.Note("To use the issues of upstream instead of those of %s, run `triggerd init %s`.", fork, output.ShellWord(r.forge.Server()+"/"+upstream))
	return err
}

// use selects a repository of the forge. It checks the token, unless a connection already has one.
func (r *repository) use(ctx context.Context, std output.Streams, hooks []api.Hook, name string) error {
	r.name = name
	r.page = r.forge.Server() + "/" + name
	if r.hook = hookOf(hooks, r); r.hook != nil && r.hook.HasToken {
		return nil
	}
	if err := r.signIn(ctx, std); err != nil {
		return err
	}
	r.hook = hookOf(hooks, r) // it may know the repository by the forge's own address
	return nil
}

// checkSubPath rejects an address with a path, unless the forge can have one.
func (r *repository) checkSubPath(server string) error {
	if path := address.SubPath(server); path != "" && !r.forge.Info().Forge.SubPaths {
		return fmt.Errorf("the forge %s is below the path %s, and a connection to %s needs one at the root of its host", server, path, r.forge.Info().Title)
	}
	return nil
}

// chooseRemote returns the repository that the arguments name, or else origin. It sets r.project.
func (c *InitCmd) chooseRemote(ctx context.Context, std output.Streams, top string, origin git.Remote, r *repository) (git.Remote, error) {
	var named []string
	for _, text := range c.Follow {
		if a, _ := address.ParseAtRoot(text); a.Project != "" && r.project == "" {
			r.project = a.Server + a.Project
		} else {
			named = append(named, text)
		}
	}
	switch {
	case len(named) > 1:
		return origin, errors.New("name one repository: run this command in a clone of each")
	case len(named) == 0 && origin.Repository != "":
		return origin, nil
	case len(named) == 0:
		named = []string{input.Prompt(std, "This clone has no remote on a forge. What is the URL of its repository?")}
	}
	if a, _ := address.ParseOn(cmp.Or(c.TrackerServer, origin.Server), named[0]); a.Name != "" && address.Host(named[0]) != "" {
		named[0] = a.CloneURL() // it may be any page of the repository
	}
	remote := git.Tree{Dir: top}.RemoteAt(ctx, named[0])
	if tracker.IsRepo(named[0]) {
		server := cmp.Or(c.TrackerServer, origin.Server, providers.DefaultServer())
		remote = git.ParseURL(strings.TrimRight(server, "/") + "/" + named[0])
		if server == origin.Server { // which may be an ssh alias
			name := remote.Repository
			remote = origin
			remote.Name = ""
			remote.Repository = name
		}
	}
	if remote.Repository == "" {
		return remote, errors.New("found no repository on a forge: run `git remote add origin URL`, or pass its URL, as in `triggerd init https://git.example.com/octo/hello`")
	}
	return remote, nil
}

// findForge returns the forge of a remote. An ssh remote shows neither its scheme nor its port.
func (c *InitCmd) findForge(ctx context.Context, std output.Streams, remote git.Remote, hooks []api.Hook) (provider.Publisher, error) {
	servers := remote.Servers()
	if c.TrackerServer != "" {
		servers = []string{address.ParseServer(c.TrackerServer)}
		if servers[0] == "" {
			return nil, tracker.Fieldf("--tracker-server", "must be a URL without credentials, such as https://git.example.com")
		}
	}
	exact := remote.HTTP || c.TrackerServer != ""
	for _, server := range servers {
		if known := c.knownForge(server, exact, hooks); known != nil {
			return known, nil
		}
	}
	if c.Tracker != "" && len(servers) == 1 {
		return providers.Publisher(c.Tracker, servers[0]), nil
	}
	found, err := providers.Discover(ctx, servers...)
	server := strings.Join(servers, " or ")
	switch {
	case found != nil:
		return providers.Publisher(cmp.Or(c.Tracker, found.Info().Name), found.Server()), nil
	case c.Tracker != "":
		return providers.Publisher(c.Tracker, servers[0]), nil
	case !exact:
		problem := "no " + providers.ForgeTitles("or") + " was found at " + server
		if c.TrackerServer = input.Prompt(std, "The remote uses ssh, and "+problem+". What is the forge's web address?"); c.TrackerServer != "" {
			return c.findForge(ctx, std, remote, hooks)
		}
		return nil, fmt.Errorf("%s: pass the forge's web address with --tracker-server", problem)
	case err != nil:
		return nil, fmt.Errorf("%w. If the forge has another web address, pass it with --tracker-server", err)
	}
	return nil, fmt.Errorf("%s is not %s. If it is, pass --tracker with its name, or --tracker-server with its web address", server, providers.ForgeTitles("or"))
}

// knownForge returns the forge that a connection or a forge's variable has at an address, or nil. Unless the address is exact,
// a connection to the same host counts.
func (c *InitCmd) knownForge(server string, exact bool, hooks []api.Hook) provider.Publisher {
	for i := range hooks {
		h := &hooks[i]
		known := git.Remote{Server: h.ServerURL()}
		matches := known.Server == server || (!exact && known.SameHost(git.Remote{Server: server}))
		if f, isForge := providers.Of(&h.HookSpec).(provider.Forge); matches && isForge {
			return f.Publisher(known.Server)
		}
	}
	for _, f := range providers.Forges() {
		if host := os.Getenv(f.Info().Forge.HostEnv); host != "" && strings.EqualFold(address.Site(server), host) {
			return providers.Publisher(cmp.Or(c.Tracker, f.Info().Name), server)
		}
	}
	return nil
}

// hookOf returns the connection that has the repository's issues, or nil.
func hookOf(hooks []api.Hook, r *repository) *api.Hook {
	own, _ := address.ParseClone(r.page)
	for i := range hooks {
		h := &hooks[i]
		follows := address.Site(h.ServerURL()) == address.Site(own.Server) && len(h.Owners()) > 0 && h.Owns(r.name)
		if follows && (r.project == "" || strings.EqualFold(h.Project, r.project)) {
			return h
		}
	}
	return nil
}

// signIn checks that there is a token that may see the repository, and adopts the forge's own URL of it.
func (r *repository) signIn(ctx context.Context, std output.Streams) error {
	f := r.forge
	advice := f.Advice(r.project != "").Create
	if f.Token().Value() == "" && term.IsTerminal(int(os.Stdin.Fd())) {
		std.Note("%s. Enter it, and set %s for the runner:", advice, f.Token().Source())
		entered, err := input.ReadHidden()
		if err != nil {
			return err
		}
		f.Token().Set(entered, "your input")
	}
	source := f.Token().Source()
	if f.Token().Value() == "" {
		return fmt.Errorf("there is no token for %s. %s, and put it in %s", f.Server(), advice, source)
	}
	page, err := f.Page(ctx, r.name)
	if errors.Is(err, provider.ErrDenied) {
		return fmt.Errorf("the token from %s can't read %s: %w. %s", source, r.page, err, advice)
	}
	if err != nil {
		return err
	}
	if own := git.ParseURL(page); own.Repository != "" {
		if err := r.checkSubPath(own.Server); err != nil {
			return err
		}
		r.name = own.Repository
		r.page = page
	}
	return std.Say("Found %s on %s, with the token from %s.", r.page, f.Info().Title, source)
}
