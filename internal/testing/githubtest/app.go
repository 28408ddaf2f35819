package githubtest

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// App is a GitHub App.
type App struct {
	ID   int64
	Slug string // its bot is called so, with [bot]
	Key  []byte // the private key, as PEM
	// Permissions and Events are what it asks for when it is installed. Change them before.
	Permissions map[string]string
	Events      []string

	gh            *GitHub
	owner         *account
	nodeID        string
	setupURL      string
	hook          *Hook // nil if it gets no webhooks
	createdAt     time.Time
	installations []*Installation
}

// Installation is an App on the account of an organization or a person.
type Installation struct {
	ID        int64
	Suspended bool // without access and webhooks. Change it with Suspend

	app         *App
	nodeID      string
	owner       *account
	repos       []*Repo // nil: all
	permissions map[string]string
	events      []string
	createdAt   time.Time
}

// appKey is the key of all Apps, because making one takes long.
var appKey = sync.OnceValue(func() *rsa.PrivateKey {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		panic(err)
	}
	return key
})

// App makes a GitHub App of the organization "octo" with the documented permissions. With an
// address it gets webhooks there.
func (gh *GitHub) App(slug, address, secret string) *App {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	return gh.newApp(&App{
		Slug: slug, owner: gh.accountOf("octo", "Organization"),
		Permissions: AppPermissions(),
		Events: []string{
			"issues", "issue_comment", "pull_request", "pull_request_review", "pull_request_review_thread", "projects_v2_item", "check_run", "workflow_run",
			"status", "label", "repository",
		},
	}, address, secret)
}

func (gh *GitHub) newApp(a *App, address, secret string) *App {
	a.gh, a.ID, a.createdAt = gh, gh.newID(), gh.now()
	a.Key = pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(appKey())})
	a.nodeID = gh.nodeID("A", a, a.ID)
	gh.apps = append(gh.apps, a)
	a.hook = &Hook{app: a, url: address, secret: secret, events: a.Events, active: address != ""}
	a.hook.gh, a.hook.ID, a.hook.createdAt, a.hook.updatedAt = gh, gh.newID(), a.createdAt, a.createdAt
	gh.hooks = append(gh.hooks, a.hook)
	if a.hook.active {
		a.hook.ping(gh.account(Me))
	}
	return a
}

// Install installs the App on an account, for all its repositories or for those that are named.
func (a *App) Install(owner string, repos ...string) *Installation {
	a.gh.mu.Lock()
	defer a.gh.mu.Unlock()
	return a.install(a.gh.accountOf(owner, "Organization"), repos)
}

func (a *App) install(owner *account, repos []string) *Installation {
	in := &Installation{
		ID: a.gh.newID(), app: a, owner: owner, permissions: maps.Clone(a.Permissions), events: slices.Clone(a.Events), createdAt: a.gh.now(),
	}
	in.nodeID = a.gh.nodeID("IN", in, in.ID)
	for _, name := range repos {
		in.repos = append(in.repos, a.gh.repo(name))
	}
	a.installations = append(a.installations, in)
	in.emit("created")
	return in
}

// Suspend takes the access away, or gives it back.
func (in *Installation) Suspend(suspended bool) {
	in.app.gh.mu.Lock()
	defer in.app.gh.mu.Unlock()
	in.Suspended = suspended
	if suspended {
		in.emit("suspend")
	} else {
		in.emit("unsuspend")
	}
}

// Delete uninstalls the App.
func (in *Installation) Delete() {
	in.app.gh.mu.Lock()
	defer in.app.gh.mu.Unlock()
	in.app.installations = without(in.app.installations, in)
	in.emit("deleted")
}

// emit tells the App what happened to an installation.
func (in *Installation) emit(action string) {
	if !in.app.hook.active {
		return
	}
	repos := []object{}
	for _, r := range in.app.gh.repos {
		if in.sees(r) {
			repos = append(repos, object{"id": r.ID, "node_id": r.NodeID, "name": r.short(), "full_name": r.Name, "private": r.private})
		}
	}
	in.app.gh.deliver("installation", action, object{
		"action": action, "installation": in.object(), "repositories": repos, "sender": in.app.gh.account(Me).json(),
	}, 0, []*Hook{in.app.hook})
}

// sees reports whether the installation has access to a repository.
func (in *Installation) sees(r *Repo) bool {
	return r.owner == in.owner && (in.repos == nil || slices.Contains(in.repos, r))
}

// installation returns the App's installation on an account, or nil.
func (a *App) installation(on *account) *Installation {
	for _, in := range a.installations {
		if in.owner == on {
			return in
		}
	}
	return nil
}

// appOf returns the App that acts as a bot.
func (gh *GitHub) appOf(bot string) *App {
	i := slices.IndexFunc(gh.apps, func(a *App) bool { return a.Slug+"[bot]" == bot })
	if i < 0 {
		return gh.ownApp(bot)
	}
	return gh.apps[i]
}

// signed returns the App that signed a JSON web token, or nil.
func (gh *GitHub) signed(token string) *App {
	parts := strings.Split(token, ".")
	if len(parts) != 3 {
		return nil
	}
	claims, _ := base64.RawURLEncoding.DecodeString(parts[1])
	signature, _ := base64.RawURLEncoding.DecodeString(parts[2])
	sum := sha256.Sum256([]byte(parts[0] + "." + parts[1]))
	var v struct {
		Issuer  any     `json:"iss"`
		Issued  float64 `json:"iat"`
		Expires float64 `json:"exp"`
	}
	now := float64(time.Now().Unix())
	if json.Unmarshal(claims, &v) != nil || v.Issued > now || v.Expires < now || v.Expires > now+600 ||
		rsa.VerifyPKCS1v15(&appKey().PublicKey, crypto.SHA256, sum[:], signature) != nil {
		return nil
	}
	for _, a := range gh.apps {
		if issuer := fmt.Sprint(v.Issuer); issuer == strconv.FormatInt(a.ID, 10) || issuer == a.clientID() || v.Issuer == float64(a.ID) {
			return a
		}
	}
	return nil
}

func (a *App) clientID() string { return fmt.Sprintf("Iv1.%016x", a.ID) }

// object returns the App as the REST API has it.
func (a *App) object() object {
	return object{
		"id": a.ID, "slug": a.Slug, "node_id": a.nodeID, "client_id": a.clientID(), "owner": a.owner.json(), "name": a.Slug,
		"description": nil, "external_url": "https://example.com", "html_url": a.gh.web("github-apps/" + a.Slug),
		"created_at": a.createdAt, "updated_at": a.createdAt, "permissions": a.Permissions, "events": a.Events,
		"installations_count": len(a.installations),
	}
}

// object returns the installation as the REST API and webhooks have it.
func (in *Installation) object() object {
	o := object{
		"id": in.ID, "app_id": in.app.ID, "app_slug": in.app.Slug, "client_id": in.app.clientID(), "account": in.owner.json(),
		"target_id": in.owner.id, "target_type": in.owner.kind, "repository_selection": in.selection(),
		"access_tokens_url": in.app.gh.api(fmt.Sprintf("app/installations/%d/access_tokens", in.ID)),
		"repositories_url":  in.app.gh.api("installation/repositories"),
		"html_url":          in.app.gh.web(fmt.Sprintf("organizations/%s/settings/installations/%d", in.owner.login, in.ID)),
		"permissions":       in.permissions, "events": in.events, "created_at": in.createdAt, "updated_at": in.createdAt,
		"single_file_name": nil, "has_multiple_single_files": false, "single_file_paths": []string{},
		"suspended_by": nil, "suspended_at": nil,
	}
	if in.Suspended {
		o["suspended_by"], o["suspended_at"] = in.app.gh.account(Me).json(), in.createdAt
	}
	return o
}

func (in *Installation) selection() string {
	if in.repos != nil {
		return "selected"
	}
	return "all"
}

func init() {
	for name, f := range map[string]func(c *call) Answer{
		"apps/get-authenticated":     func(c *call) Answer { return ok(c.by.app.object()) },
		"apps/list-installations":    func(c *call) Answer { return ok(objects(paged(c, c.by.app.installations))) },
		"apps/get-installation":      func(c *call) Answer { return ok(c.installation().object()) },
		"apps/get-org-installation":  func(c *call) Answer { return ok(c.installationOn(c.Path["org"]).object()) },
		"apps/get-user-installation": func(c *call) Answer { return ok(c.installationOn(c.Path["username"]).object()) },
		"apps/get-repo-installation": func(c *call) Answer { return ok(c.installationOn(c.Path["owner"]).object()) },

		"apps/create-installation-access-token": (*call).createToken,

		"apps/get-webhook-config-for-app": func(c *call) Answer { return ok(c.hook().object()["config"]) },
		"apps/update-webhook-config-for-app": func(c *call) Answer {
			h, config := c.hook(), object{}
			for name := range c.Body {
				config[name], _ = field[any](c, name)
			}
			h.configure(config)
			h.active = h.url != ""
			return ok(h.object()["config"])
		},
		"apps/list-webhook-deliveries":    (*call).listDeliveries,
		"apps/get-webhook-delivery":       (*call).getDelivery,
		"apps/redeliver-webhook-delivery": (*call).redeliver,
	} {
		forApps[name] = f
	}
	operations["apps/create-from-manifest"] = (*call).convertManifest
	operations["apps/list-repos-accessible-to-installation"] = (*call).listInstalled
}

// installation returns the installation that the path names.
func (c *call) installation() *Installation {
	id := c.number("installation_id")
	for _, in := range c.by.app.installations {
		if in.ID == id {
			return in
		}
	}
	panic(problem(http.StatusNotFound, "Not Found"))
}

func (c *call) installationOn(login string) *Installation {
	if in := c.by.app.installation(c.gh.accounts[strings.ToLower(login)]); in != nil {
		return in
	}
	panic(problem(http.StatusNotFound, "Not Found"))
}

func (c *call) createToken() Answer {
	in := c.installation()
	if in.Suspended {
		return problem(http.StatusForbidden, "This installation has been suspended")
	}
	token := fmt.Sprintf("ghs_%036d", c.gh.newID())
	expires := time.Now().Add(time.Hour).UTC().Truncate(time.Second) // by the real clock, as clients see it
	c.gh.tokens[token] = &identity{
		account: c.gh.account(in.app.Slug + "[bot]"), installation: in, expires: expires, permissions: in.permissions,
	}
	return created(object{"token": token, "expires_at": expires, "permissions": in.permissions, "repository_selection": in.selection()})
}

func (c *call) listInstalled() Answer {
	in := c.by.installation
	if in == nil {
		return problem(http.StatusForbidden, "You must authenticate with an installation access token in order to list the repositories for an installation.")
	}
	list := slices.DeleteFunc(slices.Clone(c.gh.repos), func(r *Repo) bool { return !in.sees(r) })
	return ok(object{"total_count": len(list), "repositories": c.repoObjects(list)})
}
