package web

import (
	"cmp"
	"crypto/rand"
	"crypto/subtle"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/manage/githubconnect"
	"github.com/triggerd/triggerd/internal/provider/connection"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (p *Pages) connectRoutes() {
	p.form("/w/{tenant}/connect", p.connect, p.connectSave)
	p.form("/w/{tenant}/connect/{hook}", p.connected, p.connectMend)
	p.form("/w/{tenant}/trackers/{provider}", p.connectTracker, p.connectTrackerSave)
	p.form("/w/{tenant}/new-webhook", p.webhookNew, p.webhookCreate)
	p.form("/w/{tenant}/new-slack", p.slackNew, p.slackCreate)
	p.form("/w/{tenant}/connect/{hook}/options", p.connectOptions, p.connectOptionsSave)
	p.form("/w/{tenant}/connect/{hook}/disconnect", p.disconnectAsk, p.disconnect)
	p.get("/w/{tenant}/connect/{hook}/app", p.appMade)
	p.mux.HandleFunc("GET /w/{tenant}/connect/{hook}/lately", p.signedIn(p.lately))
}

// connecting is what the page shows on which people connect GitHub.
type connecting struct {
	Boards []api.Board
	// Hooks have got something from GitHub, and Begun nothing yet.
	Hooks, Begun []api.Hook
	// Custom receive custom events.
	Custom []api.Hook
	How    string // "app", "token" or "webhook"
	Board  string // the one that a link here is about
}

// connect asks what should become cards, and how triggerd signs in at GitHub.
func (p *Pages) connect(c *call) (*page, error) {
	data := connecting{How: cmp.Or(c.form.Values.Get("how"), "app"), Board: c.FormValue("board")}
	boards, err := c.boards()
	if err != nil {
		return nil, err
	}
	hooks, err := all[api.Hook](c, "hooks")
	if err != nil {
		return nil, err
	}
	data.Boards = boards
	for i := range hooks {
		if hooks[i].Provider == trigger.ProviderWebhook {
			data.Custom = append(data.Custom, hooks[i])
			continue
		}
		steps, err := c.lately(hooks[i].Name)
		if err != nil {
			return nil, err
		}
		list := &data.Begun
		if slices.ContainsFunc(steps, func(s githubconnect.Step) bool { return s.State == githubconnect.OK }) {
			list = &data.Hooks
		}
		*list = append(*list, hooks[i])
	}
	return &page{Template: "connect", Title: "Connections", Main: "page narrow", Data: &data}, nil
}

// lately returns what has come from GitHub for a hook. GitHub is not asked.
func (c *call) lately(hook string) ([]githubconnect.Step, error) {
	var checked api.Checked
	_, err := c.api.Get(c.Context(), c.path("hooks", hook, "check"), url.Values{"lately": {"true"}}, &checked)
	return checked.Steps, err
}

// list returns the parts of a text that has commas or spaces between them.
func list(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' || r == '\n' || r == '\r' })
}

// columnNames returns the names in a text that has commas between them.
func columnNames(text string) (names []string) {
	for name := range strings.SplitSeq(text, ",") {
		if name = strings.TrimSpace(name); name != "" {
			names = append(names, name)
		}
	}
	return names
}

// connectSave makes the hook, and the board if it is new.
func (p *Pages) connectSave(c *call) (string, error) {
	f := c.PostForm
	how, follow := f.Get("how"), list(f.Get("follow"))
	body := api.ConnectBody{PullRequests: f.Has("pull_requests"), Board: typedName(f.Get("board")), Columns: columnNames(f.Get("columns")), Address: p.server(c)}
	body.ImportClosed = f.Has("import_closed")
	body.Minimal = f.Has("minimal")
	switch how {
	case "app":
		// The hook gets what it follows with the App, because a project needs one.
		parsed, err := githubconnect.ParseFollow(follow)
		if err == nil && len(follow) == 0 {
			err = tracker.Fieldf("follow", "is required")
		}
		if field, ok := errors.AsType[*tracker.FieldError](err); ok {
			return "", wrong("follow", field.Want)
		}
		if address.IsUserProject(parsed.Project) {
			return "", wrong("follow", "is a user’s project, which GitHub Apps can’t read: sign in with a classic token that has the scope project")
		}
		if parsed.Project != "" {
			body.Columns = githubconnect.PendingColumns()
		}
		body.Board = cmp.Or(body.Board, tracker.NameFor(cmp.Or(parsed.Title(), parsed.Owner())))
	case "token":
		if body.Follow, body.Token = follow, strings.TrimSpace(f.Get("token")); body.Token == "" {
			return "", wrong("token", "is required")
		}
	default:
		body.Follow = follow
		if len(follow) == 0 && body.Board == "" {
			return "", wrong("board", "is required")
		}
	}
	var made api.Connected
	if err := c.api.Post(c.Context(), c.path("github"), body, &made); err != nil {
		return "", atFollow(err)
	}
	if how == "app" {
		var err error
		c.answer, err = p.appForm(c, &made.Hook, follow)
		return "", err
	}
	return p.showConnected(c, &made)
}

// showConnected leads to the page of a hook. If a person has to add its webhook, that has the secret.
func (p *Pages) showConnected(c *call, made *api.Connected) (string, error) {
	if !made.NeedsWebhook() {
		return c.to("connect", made.Hook.Name), nil
	}
	var err error
	c.answer, err = p.hookPage(c, &connectedHook{Hook: made.Hook, Secret: made.Hook.Secret, Address: made.Address, Steps: made.Steps})
	return "", err
}

// atFollow moves errors of entries, such as follow[0], to the field that has them all.
func atFollow(err error) error {
	if refused, ok := errors.AsType[*client.Error](err); ok {
		for i := range refused.Fields {
			if strings.HasPrefix(refused.Fields[i].Field, "body.follow[") {
				refused.Fields[i].Field = "follow"
			}
		}
	}
	return err
}

// appCookie has an appTry while somebody makes a GitHub App. Whoever comes back without it did not begin
// here.
const (
	appCookie = "github-app"
	appWait   = time.Hour // as long as GitHub's code is good
)

type appTry struct {
	State  string   `json:"state"`
	Page   string   `json:"page"` // about the hook
	Follow []string `json:"follow"`
}

// appForm is a page with one button, which sends the manifest of an App to GitHub.
func (p *Pages) appForm(c *call, hook *api.Hook, follow []string) (*page, error) {
	parsed, err := githubconnect.ParseFollow(follow)
	if err != nil {
		return nil, err
	}
	try := appTry{State: rand.Text(), Page: c.to("connect", hook.Name), Follow: follow}
	text, err := json.Marshal(try)
	if err != nil || len(text) > 2500 {
		return nil, wrong("follow", "is too long: enter an owner to include all of its repositories")
	}
	p.setCookie(c.w, p.hostCookie(appCookie), base64.RawURLEncoding.EncodeToString(text), int(appWait/time.Second))
	spec := hook.HookSpec
	spec.Server, spec.Project, spec.Repositories = parsed.Server, parsed.Project, parsed.Repositories
	owner, at := parsed.Owner(), spec.ServerURL()+"/settings/apps/new"
	if c.PostForm.Get("mine") == "" {
		at = spec.ServerURL() + "/organizations/" + url.PathEscape(owner) + "/settings/apps/new"
	}
	// This page alone may send a form to GitHub, and only to this address.
	c.w.Header().Set("Content-Security-Policy", strings.Replace(policy, "form-action 'self'", "form-action 'self' "+at, 1))
	base := p.server(c)
	manifest, local := githubconnect.Manifest, !connection.Reaches(parsed.Server, base, p.PublicURL != "")
	if local {
		manifest = githubconnect.ManifestWithoutWebhook
	}
	return &page{Template: "connect-app", Title: "Create a GitHub App", Main: "page narrow", Data: map[string]any{
		"Action": at + "?state=" + try.State, "Owner": owner, "Local": local, "Address": base,
		"Manifest": manifest(&trigger.Hook{TenantID: c.Tenant, ID: hook.Name, HookSpec: spec}, owner, base, base+try.Page),
	}}, nil
}

// appMade stores the App with which GitHub sends somebody back.
func (p *Pages) appMade(c *call) (*page, error) {
	var try appTry
	if cookie, err := c.Cookie(p.hostCookie(appCookie)); err == nil {
		text, _ := base64.RawURLEncoding.DecodeString(cookie.Value)
		_ = json.Unmarshal(text, &try)
	}
	p.setCookie(c.w, p.hostCookie(appCookie), "", -1)
	hook := c.PathValue("hook")
	if try.State == "" || subtle.ConstantTimeCompare([]byte(try.State), []byte(c.FormValue("state"))) != 1 || try.Page != c.to("connect", hook) {
		return errorPage(http.StatusBadRequest, "this App was not created here, or more than an hour has passed; start again"), nil
	}
	if err := c.api.Post(c.Context(), c.path("hooks", hook, "app"), api.AppBody{Code: c.FormValue("code"), Follow: try.Follow}, nil); err != nil {
		return nil, err
	}
	c.say("The App was created. Install it now.")
	return redirect(try.Page), nil
}

// connectedHook is a hook, and how its connection is.
type connectedHook struct {
	api.Hook
	// Secret is set if it is new, and Address is where webhooks have to be sent.
	Secret, Address string
	Steps           []githubconnect.Step
	Deliveries      []trigger.HookDelivery
	// Self is the page about the hook.
	Self string
}

// ByHand reports whether a person still has to add the webhook, as far as that is known.
func (h *connectedHook) ByHand() bool {
	arrived := slices.ContainsFunc(h.Deliveries, func(d trigger.HookDelivery) bool { return d.Status != trigger.DeliveryRefused })
	waits := slices.ContainsFunc(h.Steps, func(s githubconnect.Step) bool { return s.Name == "webhook" && s.State == githubconnect.Waits })
	return h.Secret != "" || !arrived && (!h.HasToken || waits)
}

// Events are what the webhook has to send, as GitHub's form calls them.
func (h *connectedHook) Events() string { return githubconnect.EventNames(&h.HookSpec) }

// Tracker describes the hook's provider. It is zero for GitHub, and for one that is no tracker.
func (h *connectedHook) Tracker() (choice trackerChoice) {
	if t, _ := providers.ConnectableNamed(h.Provider); t != nil {
		choice = choiceOf(t)
	}
	return choice
}

// Now returns the steps for which GitHub need not be asked.
func (h *connectedHook) Now() []githubconnect.Step { return h.steps(true) }

// Setup returns the others.
func (h *connectedHook) Setup() []githubconnect.Step { return h.steps(false) }

func (h *connectedHook) steps(now bool) []githubconnect.Step {
	return slices.DeleteFunc(slices.Clone(h.Steps), func(s githubconnect.Step) bool {
		return slices.Contains([]string{"socket", "deliveries", "import", "writes", "limit"}, s.Name) != now
	})
}

// connected shows a hook, and checks each step.
func (p *Pages) connected(c *call) (*page, error) {
	h := &connectedHook{}
	path := c.path("hooks", c.PathValue("hook"))
	var checked api.Checked
	_, err := c.api.Get(c.Context(), path, nil, &h.Hook)
	// GitHub sends people here when they have installed the App. Other webhooks are not changed by a link.
	if err == nil && h.AppID != 0 && c.FormValue("setup_action") != "" && c.canEdit() {
		next, err := p.connectMend(c)
		return redirect(next), err
	}
	if err == nil {
		_, err = c.api.Get(c.Context(), path+"/check", nil, &checked)
	}
	if err != nil {
		return nil, err
	}
	h.Steps, h.Address = checked.Steps, p.server(c)+h.Path
	return p.hookPage(c, h)
}

func (p *Pages) hookPage(c *call, h *connectedHook) (*page, error) {
	h.Self = c.to("connect", h.Name)
	var latest api.Page[trigger.HookDelivery]
	_, err := c.api.Get(c.Context(), c.path("hooks", h.Name, "deliveries"), nil, &latest)
	h.Deliveries = latest.Items
	return &page{Template: "connected", Title: h.Name, Main: "page narrow", Scripts: []string{"connect.js"}, Data: h}, err
}

// connectMend makes or mends the webhooks on GitHub.
func (p *Pages) connectMend(c *call) (string, error) {
	var hook api.Hook
	if _, err := c.api.Get(c.Context(), c.path("hooks", c.PathValue("hook")), nil, &hook); err != nil {
		return "", err
	}
	if !hook.IsGitHub() {
		return c.to("connect", hook.Name), c.api.Post(c.Context(), c.path("connect"), api.TrackerBody{Provider: hook.Provider, Board: hook.BoardID, Address: p.server(c)}, nil)
	}
	body := api.ConnectBody{Board: hook.BoardID, Address: p.server(c)}
	body.Minimal = !hook.TakesCommands() && !hook.SyncsBlockers() // or the call would turn on links
	return c.to("connect", hook.Name), c.api.Post(c.Context(), c.path("github"), body, nil)
}

// lately is the part of the page that changes when GitHub has sent something.
func (p *Pages) lately(c *call) {
	h := &connectedHook{}
	h.Name = c.PathValue("hook")
	steps, err := c.lately(h.Name)
	var shown *page
	if err == nil {
		h.Steps = steps
		shown, err = p.hookPage(c, h)
	}
	if err != nil {
		p.fail(c, err)
		return
	}
	p.fragment(c, "connected", "lately", shown.Data)
}

// server returns the address at which GitHub and visitors reach this server.
func (p *Pages) server(c *call) string {
	switch {
	case p.PublicURL != "":
		return p.PublicURL
	case p.Secure:
		return "https://" + c.Host
	}
	return "http://" + c.Host
}
