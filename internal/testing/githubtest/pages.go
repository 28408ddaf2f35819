package githubtest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
)

// manifest describes an App that is to be made.
type manifest struct {
	Name string `json:"name"`
	URL  string `json:"url"`
	Hook struct {
		URL    string `json:"url"`
		Active *bool  `json:"active"`
	} `json:"hook_attributes"`
	RedirectURL    string            `json:"redirect_url"`
	CallbackURLs   []string          `json:"callback_urls"`
	SetupURL       string            `json:"setup_url"`
	Description    string            `json:"description"`
	Public         bool              `json:"public"`
	Events         []string          `json:"default_events"`
	Permissions    map[string]string `json:"default_permissions"`
	OAuthOnInstall bool              `json:"request_oauth_on_install"`
	SetupOnUpdate  bool              `json:"setup_on_update"`

	owner string
}

var (
	newAppPage  = regexp.MustCompile(`^(?:/organizations/([^/]+))?/settings/apps/new$`)
	installPage = regexp.MustCompile(`^/(?:github-)?apps/([^/]+)/installations/new$`)
	notInSlug   = regexp.MustCompile(`[^a-z0-9]+`)
)

// page answers a request to a page, and reports whether it is one. It is as if the person had
// pressed the button on the page: the answer leads back to where GitHub goes then.
func (gh *GitHub) page(w http.ResponseWriter, r *http.Request, body []byte) bool {
	if match := newAppPage.FindStringSubmatch(r.URL.Path); match != nil {
		form, _ := url.ParseQuery(string(body))
		gh.newAppPage(w, r, match[1], form.Get("manifest"))
		return true
	}
	if match := installPage.FindStringSubmatch(r.URL.Path); match != nil {
		gh.installPage(w, r, match[1])
		return true
	}
	switch r.URL.Path { // a client that finds out which forge this is, without a token
	case "/api/v1/version":
		http.NotFound(w, r)
		return true
	case restPath + "/meta":
		_, _ = w.Write([]byte(`{"verifiable_password_authentication":true}`))
		return true
	}
	return false
}

// newAppPage takes a manifest, and leads back with a code for the App.
func (gh *GitHub) newAppPage(w http.ResponseWriter, r *http.Request, owner, text string) {
	var m manifest
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&m); err != nil || r.Method != http.MethodPost || m.URL == "" || m.RedirectURL == "" {
		gh.t.Errorf("githubtest: the manifest of an App needs a POST, url and redirect_url: %v %s", err, text)
		http.Error(w, "Invalid GitHub App configuration", http.StatusUnprocessableEntity)
		return
	}
	if m.Hook.URL == "" && len(m.Events) > 0 {
		gh.t.Errorf("githubtest: the manifest of an App has events, but no webhook: %s", text)
	}
	if m.owner = owner; owner == "" {
		m.owner = Me
	}
	gh.mu.Lock()
	code := fmt.Sprintf("%040x", gh.newID())
	gh.manifests[code] = &m
	gh.mu.Unlock()
	back(w, r, m.RedirectURL, url.Values{"code": {code}, "state": {r.URL.Query().Get("state")}})
}

// installPage installs an App on the account that owns it.
func (gh *GitHub) installPage(w http.ResponseWriter, r *http.Request, slug string) {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	for _, a := range gh.apps {
		if a.Slug == slug {
			in := a.install(a.owner, nil)
			back(w, r, a.setupURL, url.Values{"installation_id": {strconv.FormatInt(in.ID, 10)}, "setup_action": {"install"}})
			return
		}
	}
	http.NotFound(w, r)
}

// back leads to an address with more parameters.
func back(w http.ResponseWriter, r *http.Request, address string, more url.Values) {
	u, err := url.Parse(address)
	if err != nil || address == "" {
		_, _ = fmt.Fprintln(w, "done")
		return
	}
	q := u.Query()
	for name, v := range more {
		if v[0] != "" {
			q.Set(name, v[0])
		}
	}
	u.RawQuery = q.Encode()
	http.Redirect(w, r, u.String(), http.StatusFound)
}

// convertManifest makes the App. A code is good for one time.
func (c *call) convertManifest() Answer {
	m := c.gh.manifests[c.Path["code"]]
	if m == nil {
		return problem(http.StatusNotFound, "Not Found")
	}
	delete(c.gh.manifests, c.Path["code"])
	secret := fmt.Sprintf("%040x", c.gh.newID())
	address := m.Hook.URL
	if m.Hook.Active != nil && !*m.Hook.Active {
		address = ""
	}
	a := c.gh.newApp(&App{
		Slug:  strings.Trim(notInSlug.ReplaceAllString(strings.ToLower(m.Name), "-"), "-"),
		owner: c.gh.accountOf(m.owner, "Organization"), Permissions: m.Permissions, Events: append([]string{}, m.Events...), setupURL: m.SetupURL,
	}, address, secret)
	o := a.object()
	o["client_secret"], o["webhook_secret"], o["pem"] = fmt.Sprintf("%040x", a.ID), secret, string(a.Key)
	if m.Hook.URL == "" {
		o["webhook_secret"] = nil
	}
	return created(o)
}
