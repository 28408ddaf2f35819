package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/manage/githubconnect"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// gitHubTimeout limits the requests to GitHub of one call. A person waits for them.
const gitHubTimeout = 30 * time.Second

// reposMax is how many repositories are looked at before a hook is made.
const reposMax = 20

// ConnectBody says what of GitHub gets cards, and on which board.
type ConnectBody struct {
	Follow       []string `json:"follow,omitempty" maxItems:"1000" doc:"what to connect: repositories such as octo/hello, owners such as octo, their URLs, or the URL of one project"`
	PullRequests bool     `json:"pull_requests,omitempty" doc:"pull requests become cards, too"`
	Payload      bool     `json:"payload,omitempty" doc:"events that a webhook caused have its JSON as event.data"`
	Token        string   `json:"token,omitempty" writeOnly:"true" maxLength:"4096" doc:"a token for GitHub. Without one, triggerd keeps its stored token, or else only receives webhooks"`
	Board        string   `json:"board,omitempty" maxLength:"63" pattern:"^[a-z0-9][a-z0-9-]{0,62}$" doc:"the board that receives the cards; by default one named after what is connected. It is created if it does not exist"`
	Columns      []string `json:"columns,omitempty" maxItems:"100" doc:"names of the columns of a new board, unless a project has statuses"`
	Address      string   `json:"address,omitempty" maxLength:"2048" doc:"the URL at which GitHub reaches this server. The steps name it if this server was started without --public-url"`
	ImportClosed bool     `json:"import_closed,omitempty" doc:"closed items that are not locked become cards, too. Only sweeps that lock see them"`
	Minimal      bool     `json:"minimal,omitempty" doc:"turn on no blockers, links of pull requests or commands. An existing connection keeps those that it has"`
}

// Connected is a hook that was connected to GitHub.
type Connected struct {
	Hook    Hook                 `json:"hook" doc:"with its secret, if that is new"`
	Address string               `json:"address" doc:"the URL that the tracker must send webhooks to"`
	Steps   []githubconnect.Step `json:"steps"`
}

// NeedsWebhook reports whether a person has to add the webhook of a new hook.
func (c *Connected) NeedsWebhook() bool {
	return c.Hook.Secret != "" && !slices.ContainsFunc(c.Steps, func(s githubconnect.Step) bool { return s.Name == "webhook" && s.State == githubconnect.OK })
}

// Checked is how the connection of a hook is.
type Checked struct {
	Steps []githubconnect.Step `json:"steps"`
}

// AppBody is what GitHub sends people back with when they have made an App.
type AppBody struct {
	Code   string   `json:"code" minLength:"1" maxLength:"255" doc:"the code, which is valid for an hour"`
	Follow []string `json:"follow" minItems:"1" maxItems:"1000" doc:"as in connect-github"`
}

func (a *API) registerGitHub(api *routeTable) {
	limit := newCallLimit(4, false).apply
	looks := newCallLimit(20, false).apply // they wait for each other, and for GitHub
	onPost(api, "/v1/tenants/{tenant}/github", func(ctx context.Context, in *struct {
		TenantInput
		Body ConnectBody
	},
	) (*one[Connected], error) {
		return a.connectGitHub(ctx, in.Tenant, &in.Body)
	}, named("connect-github", "Connect GitHub: create the board, the hook and the webhooks on GitHub if they are missing, fix existing ones, and check each step. Safe to repeat."), limit,
		func(o *huma.Operation) { o.MaxBodyBytes = resourceMaxBytes })
	onPost(api, "/v1/tenants/{tenant}/connect", func(ctx context.Context, in *struct {
		TenantInput
		Body TrackerBody
	},
	) (*one[Connected], error) {
		return a.connectTracker(ctx, in.Tenant, &in.Body)
	}, named("connect-tracker", "Connect another tracker than GitHub: create the board, the hook and the webhooks if they are missing, and check each step. Safe to repeat."), limit,
		func(o *huma.Operation) { o.MaxBodyBytes = resourceMaxBytes })
	onGet(api, "/v1/tenants/{tenant}/hooks/{name}/check", func(ctx context.Context, in *struct {
		ResourceInput
		Lately bool `query:"lately" doc:"send no requests to the tracker: report only what has arrived, and the progress of the import"`
	},
	) (*one[Checked], error) {
		hook, err := a.Store.Hooks().Get(ctx, in.Tenant, in.Name)
		if err != nil {
			return nil, a.fail(err)
		}
		look := a.connections().Check
		if in.Lately {
			look = a.connections().Activity
		}
		ctx, cancel := context.WithTimeout(ctx, gitHubTimeout)
		defer cancel()
		steps, err := look(ctx, hook)
		if err != nil {
			return nil, a.fail(err)
		}
		return &one[Checked]{Checked{githubconnect.Steps(steps)}}, nil
	}, named("check-hook", "Check the hook's connection to its tracker step by step, and suggest fixes."), looks)
	onPost(api, "/v1/tenants/{tenant}/hooks/{name}/app", func(ctx context.Context, in *struct {
		ResourceInput
		Body AppBody
	},
	) (*tagged[Hook], error) {
		return a.gitHubApp(ctx, &in.ResourceInput, &in.Body)
	}, named("set-hook-app", "Store the GitHub App that was created from a manifest: the hook authenticates with its key and receives its webhooks."), limit,
		func(o *huma.Operation) { o.MaxBodyBytes = resourceMaxBytes })
}

// connectGitHub makes what is missing. Each step can be repeated.
func (a *API) connectGitHub(ctx context.Context, tenant string, in *ConnectBody) (*one[Connected], error) {
	ctx, cancel := context.WithTimeout(ctx, gitHubTimeout)
	defer cancel()
	follow, err := githubconnect.ParseFollow(in.Follow)
	if err != nil {
		return nil, a.refuse(err)
	}
	if len(in.Follow) == 0 && (in.Token != "" || in.Board == "") {
		return nil, a.refuse(tracker.Fieldf("follow", "is required, unless a board only receives webhooks"))
	}
	all, err := a.Store.Hooks().List(ctx, tenant)
	if err != nil {
		return nil, a.fail(err)
	}
	hooks := slices.DeleteFunc(slices.Clone(all), func(h trigger.Hook) bool { return !h.IsGitHub() })
	have := hookFor(hooks, &follow, in.Board)
	if err := a.fits(have, &follow, in.Token); err != nil {
		return nil, err
	}
	project, err := a.projectOf(ctx, have, &follow, in.Token)
	if err != nil {
		return nil, a.refuse(err)
	}
	name := boardName(hooks, have, &follow, project, in.Board)
	if have == nil { // the board may have a hook that follows something else
		have = hookOn(hooks, name)
		if err := a.fits(have, &follow, in.Token); err != nil {
			return nil, err
		}
	}
	adopted, err := a.adoptStatuses(ctx, have)
	if err != nil {
		return nil, a.fail(err)
	}
	columnNames := in.Columns
	if project != nil {
		columnNames = nil
		for _, s := range project.Statuses {
			columnNames = append(columnNames, s.Name)
		}
	}
	board, err := a.boardWith(ctx, tenant, name, newColumns(columnNames))
	if err != nil {
		return nil, err
	}
	spec := trigger.HookSpec{Provider: githubsync.Provider, BoardID: board.Name, Columns: hookColumns(board)}
	if in.Minimal {
		spec.Commands = new(false)
		spec.Blockers = new(false)
	}
	if columns := spec.Columns; have != nil {
		spec = config.Shown(have.HookSpec)
		if adopted {
			spec.Columns = columns
		}
	}
	for _, r := range follow.Repositories {
		if !slices.ContainsFunc(spec.Repositories, func(s string) bool { return strings.EqualFold(s, r) }) {
			spec.Repositories = append(slices.Clone(spec.Repositories), r)
		}
	}
	if follow.Project != "" {
		spec.Project = follow.Project
	}
	if !follow.SameServer(&spec) {
		spec.Server = follow.Server
	}
	// A call without follow only repairs the webhooks, and adoptStatuses replaces pending columns.
	connects := have == nil || adopted || len(in.Follow) > 0
	if connects && !hasPendingColumns(&spec) {
		if err := a.addNotPlanned(ctx, tenant, &spec); err != nil {
			return nil, err
		}
	}
	spec.PullRequests = spec.PullRequests || in.PullRequests
	spec.ImportClosed = spec.ImportClosed || in.ImportClosed
	spec.Payload = spec.Payload || in.Payload
	if !spec.LinkPullRequests && !in.Minimal {
		spec.LinkPullRequests = a.GitHub.MayLink(ctx, have, &spec, in.Token)
	}
	return a.connectHook(ctx, tenant, have, all, &spec, in.Token, in.Address)
}

// fits refuses to let a hook follow something for which its token is not meant. have is nil if there is no
// hook yet.
func (a *API) fits(have *trigger.Hook, follow *githubconnect.Follow, token string) error {
	if have == nil {
		return nil
	}
	if !follow.HasAddress && token == "" {
		follow.Server = have.Server
	}
	if len(have.Owners()) > 0 && !follow.SameServer(&have.HookSpec) { // the token is for the other one
		return a.refuse(tracker.Fieldf("follow", "must be on %s, like everything that the connection %s follows: use full URLs, or name another board", have.ServerURL(), have.Name()))
	}
	next := trigger.HookSpec{Repositories: slices.Concat(have.Repositories, follow.Repositories), Project: cmp.Or(follow.Project, have.Project), AppID: have.AppID}
	switch {
	case token != "" || !have.HasToken() || !config.Widens(&have.HookSpec, &next):
	case have.AppID != 0:
		return a.refuse(tracker.Fieldf("follow", "adds to the connection %s, so the private key of its GitHub App is required again: `triggerd connections edit %[1]s --github-token-file KEY.pem`, with --repository or --project", have.Name()))
	default:
		return a.refuse(tracker.Fieldf("token", config.TokenWidened))
	}
	return nil
}

// hookOn returns the hook that goes to a board; nil if there is none. A second one there would tell everything
// twice.
func hookOn(hooks []trigger.Hook, board string) *trigger.Hook {
	at := slices.IndexFunc(hooks, func(h trigger.Hook) bool { return tracker.NameOf(h.BoardID) == board })
	if at < 0 {
		return nil
	}
	return &hooks[at]
}

// hookFor returns the hook that goes to the board, or, if none is named, that follows the same already.
func hookFor(hooks []trigger.Hook, follow *githubconnect.Follow, board string) *trigger.Hook {
	if board != "" {
		return hookOn(hooks, board)
	}
	at := slices.IndexFunc(hooks, func(h trigger.Hook) bool {
		if follow.Project != "" || h.Project != "" {
			return strings.EqualFold(h.Project, follow.Project)
		}
		if follow.HasAddress && !follow.SameServer(&h.HookSpec) {
			return false
		}
		return !slices.ContainsFunc(follow.Repositories, func(r string) bool {
			return !slices.ContainsFunc(h.Repositories, func(have string) bool { return strings.EqualFold(have, r) })
		})
	})
	if name := tracker.NameFor(cmp.Or(follow.Title(), follow.Owner())); at < 0 && name != "" {
		// Somebody has begun to connect the same, and did not finish.
		at = slices.IndexFunc(hooks, func(h trigger.Hook) bool {
			return h.Token == "" && len(h.Repositories) == 0 && h.Project == "" && tracker.NameOf(h.BoardID) == name
		})
	}
	if at < 0 {
		return nil
	}
	return &hooks[at]
}

// projectOf asks for the project that is followed; nil without one. It uses the token that is given, or
// else the hook's. A token that is given must also see the repositories, before anything is made for them.
func (a *API) projectOf(ctx context.Context, have *trigger.Hook, follow *githubconnect.Follow, token string) (*githubapi.Project, error) {
	var client *githubapi.Client
	if token != "" {
		client = githubapi.New(a.GitHub.Transport, follow.Server, token)
		if _, err := client.Viewer(ctx); err != nil {
			return nil, fieldRefused("token", "is not accepted by GitHub", err)
		}
		for _, r := range follow.Repositories[:min(len(follow.Repositories), reposMax)] {
			if strings.HasSuffix(r, "/*") {
				continue
			}
			if _, err := client.Repository(ctx, r); err != nil {
				return nil, fieldRefused("follow", "GitHub does not show "+r+" to this token: fix the name, or give the token access", err)
			}
		}
	}
	if follow.Project == "" {
		return nil, nil //nolint:nilnil // as documented
	}
	if client == nil {
		if have == nil || have.Token == "" {
			return nil, tracker.Fieldf("token", "is required with a project: triggerd reads its statuses from GitHub")
		}
		var err error
		if client, err = a.GitHub.Access.Client(ctx, have, follow.Owner()); err != nil {
			return nil, fieldRefused("token", "is not accepted by GitHub", err)
		}
	}
	project, err := client.Project(ctx, follow.Project)
	if err != nil {
		return nil, fieldRefused("follow", "GitHub does not show the project to this token", err)
	}
	return project, nil
}

// fieldRefused returns the error of a field that GitHub refuses. If GitHub does not answer, the error says
// that.
func fieldRefused(field, want string, err error) error {
	refused, ok := errors.AsType[*trigger.LaunchError](err)
	sso, needsSSO := errors.AsType[*githubapi.SSOError](err)
	switch {
	case !ok:
		return err
	case errors.Is(err, githubapi.ErrNoGraphQL):
		return tracker.Fieldf("follow", "does not work: %s", refused.Message)
	case needsSSO:
		return tracker.Fieldf("token", "is not authorized for the organization's SAML single sign-on: authorize it at %s", sso.URL)
	case refused.Permanent && refused.Said != "":
		want += " (" + refused.Said + ")"
	case !refused.Permanent:
		problem := newProblem(http.StatusBadGateway, refused.Message)
		problem.Code = provider.CodeOf(err)
		return problem
	}
	return tracker.Fieldf(field, "%s", want)
}

// boardName returns the name of the board that gets the cards: by default that of the project or the
// repository, with a number if the board's hook follows something unrelated.
func boardName(hooks []trigger.Hook, have *trigger.Hook, follow *githubconnect.Follow, project *githubapi.Project, board string) string {
	switch {
	case board != "":
		return board
	case have != nil:
		return tracker.NameOf(have.BoardID)
	}
	title := follow.Title()
	if project != nil {
		title = project.Title
	}
	base := cmp.Or(tracker.NameFor(title), "github")
	name := base
	for n := 2; isUnrelated(hookOn(hooks, name), follow); n++ {
		name = fmt.Sprint(base, "-", n)
	}
	return name
}

// isUnrelated reports whether a hook follows another owner, or another project.
func isUnrelated(have *trigger.Hook, follow *githubconnect.Follow) bool {
	return have != nil && len(have.Owners()) > 0 &&
		(!follow.SameServer(&have.HookSpec) || !have.HasOwner(follow.Owner()) || have.Project != "" && follow.Project != "")
}

// gitHubApp asks GitHub for the App that somebody has just made, and stores it.
func (a *API) gitHubApp(ctx context.Context, in *ResourceInput, body *AppBody) (*tagged[Hook], error) {
	ctx, cancel := context.WithTimeout(ctx, gitHubTimeout)
	defer cancel()
	hook, err := a.Store.Hooks().Get(ctx, in.Tenant, in.Name)
	if err != nil {
		return nil, a.fail(err)
	}
	if !hook.IsGitHub() {
		return nil, a.refuse(tracker.Fieldf("code", "is for a GitHub App, but the connection is for %s", hook.Title()))
	}
	follow, err := githubconnect.ParseFollow(body.Follow)
	if err != nil {
		return nil, a.refuse(err)
	}
	app, err := githubapi.ConvertManifest(ctx, a.GitHub.Transport, follow.Server, body.Code)
	if err != nil {
		return nil, a.refuse(fieldRefused("code", "is unknown to GitHub: it was already used, or is older than an hour. Start again", err))
	}
	k := hookResource(a)
	return k.edit(ctx, in, &MatchInput{}, false, func(refs *config.References, next *trigger.Hook) (bool, error) {
		was, spec := *next, config.Shown(next.HookSpec)
		spec.AppID, spec.Server, spec.Repositories, spec.Project = app.ID, follow.Server, follow.Repositories, follow.Project
		if err := k.set(ctx, refs, next, &spec); err != nil {
			return false, err
		}
		if _, err := config.Hooks.Token(&was, next).Set(a.Sealer, app.Key); err != nil {
			return false, err
		}
		if app.WebhookSecret == "" { // the App has no webhook
			return true, nil
		}
		// GitHub makes the secret of an App's webhooks.
		next.NextSecret, next.RotatingSince = "", time.Time{}
		_, err := config.Hooks.Secret(next).Set(a.Sealer, app.WebhookSecret)
		return true, err
	})
}
