package api

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// TrackerBody says which issues of another tracker than GitHub get cards, and on which board.
type TrackerBody struct {
	Provider     string   `json:"provider" minLength:"1" maxLength:"63" doc:"the tracker, such as gitea"`
	Follow       []string `json:"follow,omitempty" maxItems:"1000" doc:"what to connect: the URLs of repositories, or the keys of teams or projects"`
	Server       string   `json:"server,omitempty" maxLength:"2048" doc:"the URL of the tracker, unless it has a default or follow has it"`
	Token        string   `json:"token,omitempty" writeOnly:"true" maxLength:"4096" format:"multiline" doc:"a token for the tracker. Without one, triggerd keeps its stored token, or else only receives webhooks"`
	Board        string   `json:"board,omitempty" maxLength:"63" pattern:"^[a-z0-9][a-z0-9-]{0,62}$" doc:"the board that receives the cards; by default one named after what is connected. It is created if it does not exist"`
	Columns      []string `json:"columns,omitempty" maxItems:"100" doc:"names of the columns of a new board; by default the tracker's statuses"`
	StatusLabels string   `json:"status_labels,omitempty" maxLength:"63" doc:"as in a hook; for a new one, status by default"`
	PullRequests bool     `json:"pull_requests,omitempty" doc:"Gitea and Forgejo: pull requests become cards, too"`
	Payload      bool     `json:"payload,omitempty" doc:"events that a webhook caused have its JSON as event.data"`
	Address      string   `json:"address,omitempty" maxLength:"2048" doc:"the URL at which the tracker reaches this server, if that was started without --public-url"`
	ImportClosed bool     `json:"import_closed,omitempty" doc:"Gitea and Forgejo: closed items that are not locked become cards, too. Only sweeps that lock see them"`
	Minimal      bool     `json:"minimal,omitempty" doc:"a new connection gets no blockers, links of pull requests, commands or default status labels"`
}

// connectTracker is connectGitHub for the other trackers.
func (a *API) connectTracker(ctx context.Context, tenant string, in *TrackerBody) (*one[Connected], error) {
	ctx, cancel := context.WithTimeout(ctx, gitHubTimeout)
	defer cancel()
	p, names := providers.ConnectableNamed(strings.ToLower(in.Provider))
	if p == nil {
		return nil, a.refuse(tracker.Fieldf("provider", "must be one of %s", strings.Join(names, ", ")))
	}
	hooks, err := a.Store.Hooks().List(ctx, tenant)
	if err != nil {
		return nil, a.fail(err)
	}
	in.Token = strings.TrimSpace(in.Token)
	have, spec, err := trackerSpec(p, hooks, in)
	if err == nil && a.followRenames(ctx, p, hooks, &spec, in) {
		have, spec, err = trackerSpec(p, hooks, in)
	}
	if err != nil {
		return nil, a.refuse(err)
	}
	if in.PullRequests && !p.Info().Pulls {
		return nil, a.refuse(tracker.Fieldf("pull_requests", "is of no use: %s hosts no pull requests", p.Info().Title))
	}
	if in.ImportClosed && !p.Info().Pulls {
		return nil, a.refuse(tracker.Fieldf("import_closed", "is of no use: %s can't lock conversations", p.Info().Title))
	}
	spec.PullRequests = spec.PullRequests || in.PullRequests
	spec.ImportClosed = spec.ImportClosed || in.ImportClosed
	statuses, err := a.tryTracker(ctx, p, &spec, in.Token)
	if err != nil {
		return nil, a.refuse(err)
	}
	board, err := a.boardWith(ctx, tenant, spec.BoardID, trackerColumns(p, statuses, in.Columns))
	if err != nil {
		return nil, err
	}
	if have == nil {
		spec.Columns = hookColumns(board)
	}
	if have == nil || len(in.Follow) > 0 { // otherwise the call only repairs the webhooks
		if err := a.addNotPlanned(ctx, tenant, &spec); err != nil {
			return nil, err
		}
	}
	spec.Payload = spec.Payload || in.Payload
	return a.connectHook(ctx, tenant, have, hooks, &spec, in.Token, in.Address)
}

// trackerSpec returns the hook to edit, or nil, and the spec that it should have.
func trackerSpec(p provider.Translator, hooks []trigger.Hook, in *TrackerBody) (have *trigger.Hook, spec trigger.HookSpec, _ error) {
	info := p.Info()
	hooks = slices.DeleteFunc(slices.Clone(hooks), func(h trigger.Hook) bool { return h.Provider != info.Name })
	have = hookOn(hooks, in.Board)
	if have == nil && len(in.Follow) == 0 && (in.Token != "" || in.Board == "" || cmp.Or(in.Server, info.Server) == "") {
		return nil, spec, tracker.Fieldf("follow", "is required, such as %s", provider.GuideOf(p).Example)
	}
	spec = trigger.HookSpec{Provider: info.Name, Server: cmp.Or(in.Server, info.Server), Repositories: slices.Clone(in.Follow), StatusLabels: in.StatusLabels}
	if have != nil {
		spec.Server = cmp.Or(in.Server, have.Server)
	}
	if faults := p.Check(&spec); len(faults) > 0 {
		if rest, ok := strings.CutPrefix(faults[0].Field, "repositories"); ok {
			faults[0].Field = "follow" + rest
		}
		return nil, spec, &faults[0]
	}
	if in.Board == "" {
		have = hookOfAll(hooks, &spec)
	}
	if have == nil {
		spec.BoardID = cmp.Or(in.Board, freeBoardName(hooks, &spec))
		if in.Minimal {
			spec.Commands = new(false)
			spec.Blockers = new(false)
			return nil, spec, nil
		}
		_, hasClient := p.(provider.Tracker)
		spec.LinkPullRequests = hasClient
		if info.StatusIsLabel {
			spec.StatusLabels = cmp.Or(spec.StatusLabels, "status")
		}
		return nil, spec, nil
	}
	if have.ServerURL() != spec.ServerURL() { // its token is for the other one
		return nil, spec, tracker.Fieldf("server", "must be %s, like that of the connection %s: or name another board", have.ServerURL(), have.Name())
	}
	next := config.Shown(have.HookSpec)
	next.StatusLabels = cmp.Or(spec.StatusLabels, next.StatusLabels)
	for _, r := range spec.Repositories {
		if !tracker.ContainsFold(next.Repositories, r) {
			next.Repositories = append(slices.Clone(next.Repositories), r)
		}
	}
	return have, next, nil
}

// followRenames replaces in hooks the earlier names of the repositories in spec, and reports whether there
// were any. A repository that can't be asked keeps its name.
func (a *API) followRenames(ctx context.Context, p provider.Translator, hooks []trigger.Hook, spec *trigger.HookSpec, in *TrackerBody) (found bool) {
	ctx, cancel := provider.Share(ctx) // a tracker that hangs must leave time to store the connection
	defer cancel()
	for i := range hooks {
		h := &hooks[i]
		otherBoard := in.Board != "" && tracker.NameOf(h.BoardID) != in.Board
		elsewhere := h.Provider != spec.Provider || !sameServer(h, spec) || otherBoard
		if elsewhere || len(in.Follow) == 0 {
			continue
		}
		renamer := a.renamer(p, h, in.Token)
		var names []string
		for n, name := range h.Repositories {
			if renamer != nil && n < reposMax {
				if now, _ := renamer.Renamed(ctx, name); tracker.ContainsFold(spec.Repositories, now) {
					name = now
					found = true
				}
			}
			names = append(names, name)
		}
		h.Repositories = tracker.UniqueFold(names)
	}
	return found
}

// renamer returns a hook's client with a new token, or else with its own; nil if it can't follow renames.
func (a *API) renamer(p provider.Translator, hook *trigger.Hook, token string) provider.Renamer {
	var client provider.Client
	switch t, ok := p.(provider.Tracker); {
	case ok && token != "":
		client = t.Client(provider.Conn{Hook: hook, Token: token, Transport: a.connections().Transport})
	case ok && hook.HasToken():
		client, _ = provider.Open(t, hook, a.Store, a.Sealer, a.connections().Transport) // the connection's check reports an error
	}
	renamer, _ := client.(provider.Renamer)
	return renamer
}

func sameServer(hook *trigger.Hook, spec *trigger.HookSpec) bool {
	return address.Site(hook.ServerURL()) == address.Site(spec.ServerURL())
}

// hookOfAll returns the hook that already follows all that a spec names, or nil.
func hookOfAll(hooks []trigger.Hook, spec *trigger.HookSpec) *trigger.Hook {
	for i := range hooks {
		lacks := func(r string) bool { return !tracker.ContainsFold(hooks[i].Repositories, r) }
		if sameServer(&hooks[i], spec) && !slices.ContainsFunc(spec.Repositories, lacks) {
			return &hooks[i]
		}
	}
	return nil
}

// freeBoardName names a board after the first repository, with a number if that board has one of the hooks.
func freeBoardName(hooks []trigger.Hook, spec *trigger.HookSpec) string {
	base := spec.Provider
	if len(spec.Repositories) > 0 {
		base = cmp.Or(tracker.NameFor(path.Base(spec.Repositories[0])), base)
	}
	name := base
	for n := 2; hookOn(hooks, name) != nil; n++ {
		name = fmt.Sprint(base, "-", n)
	}
	return name
}

// tryTracker checks a new token and what it is for, before anything is created. It returns the statuses.
func (a *API) tryTracker(ctx context.Context, p provider.Translator, spec *trigger.HookSpec, token string) ([]provider.Status, error) {
	t, ok := p.(provider.Tracker)
	switch {
	case token == "":
		return nil, nil
	case !ok:
		return nil, tracker.Fieldf("token", "is of no use: triggerd only receives webhooks from %s", spec.Title())
	}
	hook := &trigger.Hook{HookSpec: *spec}
	hook.Repositories = hook.Repositories[:min(len(hook.Repositories), reposMax)]
	client := t.Client(provider.Conn{Hook: hook, Token: token, Transport: a.connections().Transport})
	for _, s := range client.Connect(ctx, provider.Setup{}) {
		field := map[string]string{"token": "token", "repositories": "follow"}[s.Name]
		if s.State == provider.Failed && field != "" {
			want := strings.TrimSuffix(s.Text+". "+s.Do, ". ")
			if s.Code != tracker.CodeAddressDenied { // that is the server's setting, and no fault of the field
				want = "does not work: " + want
			}
			return nil, &tracker.FieldError{Field: field, Want: want, Code: s.Code}
		}
	}
	statuses, err := client.Statuses(ctx)
	if err != nil {
		return nil, fieldRefused("token", "may not read the statuses", err)
	}
	return statuses, nil
}

// isStage reports whether a status label can be a step of a team's workflow. Those of Gitea's label set
// Advanced only say why an issue is not progressing.
func isStage(s provider.Status) bool {
	return !tracker.ContainsFold([]string{editplan.DroppedTitle, "Abandoned", "Blocked", "Need More Info"}, s.Name)
}

// trackerColumns returns the columns of a new board: those with the names, or else the statuses.
func trackerColumns(p provider.Translator, statuses []provider.Status, names []string) (columns []tracker.Column) {
	if len(names) > 0 {
		return newColumns(names)
	}
	if len(statuses) == 0 {
		return newColumns(provider.GuideOf(p).Columns)
	}
	if p.Info().StatusIsLabel { // open and closed issues need no label
		names = []string{"Backlog"}
		if !slices.ContainsFunc(statuses, isStage) {
			names = append(names, "Ready", "In progress", "Review")
		}
		for _, s := range statuses {
			if !tracker.ContainsFold([]string{"Backlog", "Done", editplan.DroppedTitle}, s.Name) {
				names = append(names, s.Name)
			}
		}
		return newColumns(append(names, "Done"))
	}
	for _, s := range statuses {
		column := tracker.NewColumn(s.Name, columns)
		column.Terminal = s.Terminal
		columns = append(columns, column)
	}
	return columns
}
