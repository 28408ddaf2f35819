package config

import (
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/base/signature"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/rule/botcheck"
	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// repositoriesMax is how many entries a hook's list of repositories can have.
const repositoriesMax = 1000

var (
	repositoryForm = lazyregexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_-]{0,38}/(\*|[A-Za-z0-9._-]{1,100})$`)
	hostForm       = lazyregexp.MustCompile(`^[A-Za-z0-9.:\[\]-]+$`) // people are told commands with it
	tokenForm      = lazyregexp.MustCompile(`^[!-~]+$`)
)

// checkHook returns what is wrong with a hook's spec by itself.
func checkHook(s *trigger.HookSpec) (found []tracker.FieldError) {
	fault := func(field, want string, args ...any) {
		found = append(found, tracker.FieldError{Field: field, Want: fmt.Sprintf(want, args...)})
	}
	if len(s.Repositories) > repositoriesMax { // the schema of the API does not see lists that grow call by call
		fault("repositories", "must have at most %d entries", repositoriesMax)
		return found
	}
	found = checkPullOptions(s)
	if s.IncludeRestricted && s.Provider != "jira" && s.Auth != trigger.AuthSlack {
		fault("include_restricted", "is only for Jira, and for auth slack")
	}
	if !s.IsGitHub() { // normalizeOtherHook has checked the rest
		return found
	}
	if s.StatusLabels != "" {
		fault("status_labels", "is not for GitHub: use a project, whose statuses are the columns")
	}
	if len(s.BotAccounts) > 0 {
		fault("bot_accounts", "is not for GitHub, which marks its bots")
	}
	seen := make(map[string]bool)
	for i, name := range s.Repositories {
		field, key := fmt.Sprintf("repositories[%d]", i), strings.ToLower(name)
		switch {
		case !repositoryForm.MatchString(name):
			fault(field, "must be OWNER/NAME, such as octo/hello, or octo/* for all of an owner's repositories")
		case seen[key]:
			fault(field, "is listed twice")
		}
		seen[key] = true
	}
	at, err := url.Parse(s.ServerURL())
	if botcheck.CheckURL(s.ServerURL()) != nil || err != nil || !hostForm.MatchString(at.Host) || strings.Trim(at.Path, "/") != "" || at.RawQuery != "" || (s.Server != "" && strings.HasSuffix("."+strings.ToLower(at.Hostname()), ".github.com")) {
		fault("server", "must be the URL of a GitHub Enterprise Server without a path, such as https://github.example.com. Omit it for github.com")
		return found
	}
	if s.Project != "" {
		if begin := at.Scheme + "://" + at.Host + "/"; len(s.Project) < len(begin) || !strings.EqualFold(s.Project[:len(begin)], begin) {
			fault("project", "must be on the same server as the connection: its URL begins with %s", begin)
		}
		if s.AppID != 0 && address.IsUserProject(s.Project) {
			fault("project", "GitHub Apps can't read personal projects: use an organization's project, or a classic token with the scope project instead of app_id")
		}
	}
	if s.Writes.Checks == trigger.On && s.AppID == 0 {
		fault("writes.checks", "requires a GitHub App: only Apps can create check runs")
	}
	return found
}

// checkTrackerHook returns the fields that a tracker's hook lacks, or that only provider webhook has.
func checkTrackerHook(s *trigger.HookSpec) (found []tracker.FieldError) {
	if s.Provider == trigger.ProviderWebhook {
		return nil
	}
	const onlyWebhook = "is only for provider " + trigger.ProviderWebhook
	for _, c := range []struct {
		field string
		wrong bool
		want  string
	}{
		{"board", s.BoardID == "", "is required"},
		{"columns", s.Columns == trigger.HookColumns{}, "is required"},
		{"auth", s.Auth != "", onlyWebhook},
		{"auth_header", s.AuthHeader != "", onlyWebhook},
		{"event", s.Event != trigger.HookEvent{}, onlyWebhook},
	} {
		if c.wrong {
			found = append(found, tracker.FieldError{Field: c.field, Want: c.want})
		}
	}
	return found
}

// checkNotPlanned returns what is wrong with a hook's columns.not_planned. It leaves a missing column to checkColumns.
func (r *References) checkNotPlanned(h *trigger.Hook) error {
	const field = "columns.not_planned"
	switch column := cmp.Or(r.Board(h.BoardID), &tracker.Board{}).Column(h.Columns.NotPlanned); {
	case column == nil:
	case column.ID == h.Columns.Open || column.ID == h.Columns.Closed:
		return tracker.Fieldf(field, "must differ from the columns for open and closed issues")
	case !column.Terminal:
		return tracker.Fieldf(field, "must be a terminal column: mark it as terminal on the board first")
	}
	return nil
}

// hookSecret returns the secret with which a hook's requests are authenticated.
func hookSecret(h *trigger.Hook) *Secret {
	s := &Secret{
		Field: "secret", Owner: h.Owner(), Is: &h.Secret, Next: &h.NextSecret, RotatingSince: &h.RotatingSince,
		Check: checkHookSecret, New: newHookSecret,
	}
	switch {
	case h.Auth == trigger.AuthSlack:
		s.New = nil
		s.Optional = h.IsSocket()
		s.Needed = "is required: the Signing Secret of the Slack app. For Socket Mode, set token to an app-level token instead"
	case h.Provider == trigger.ProviderWebhook && h.Auth == "":
		s.New = newBotSecret
		s.Check = func(text string) error {
			_, err := signature.ParseSecret(text)
			return err
		}
	}
	return s
}

// normalizeOtherHook normalizes and checks the spec of another provider than GitHub.
func normalizeOtherHook(s *trigger.HookSpec) []tracker.FieldError {
	p, ok := providers.Of(s).(provider.Translator)
	if !ok {
		return faults(tracker.Fieldf("provider", "must be one of: %s", strings.Join(providers.Names(), ", ")))
	}
	var errs []error
	for _, f := range []struct {
		name string
		set  bool
	}{{"project", s.Project != ""}, {"app_id", s.AppID != 0}, {"writes.checks", s.Writes.Checks == trigger.On}} {
		if f.set {
			errs = append(errs, tracker.Fieldf(f.name, "is only for GitHub"))
		}
	}
	if s.PullRequests && !p.Info().Pulls {
		errs = append(errs, tracker.Fieldf("pull_requests", "is only for GitHub, Gitea and Forgejo"))
	}
	if s.ImportClosed && !p.Info().Pulls {
		errs = append(errs, tracker.Fieldf("import_closed", "is only for GitHub, Gitea and Forgejo"))
	}
	s.Server = strings.TrimRight(cmp.Or(s.Server, p.Info().Server), "/")
	s.Repositories = slices.Clone(s.Repositories) // other copies of the spec share the list
	s.BotAccounts = tracker.ParsePeople(s.BotAccounts)
	found := append(faults(errs...), p.Check(s)...)
	if len(found) == 0 && s.Server != "" && (botcheck.CheckURL(s.Server) != nil || !hostForm.MatchString(trigger.HostOf(s.Server))) {
		return faults(tracker.Fieldf("server", "must be an http or https URL without a user name, such as https://tracker.example.com"))
	}
	return found
}

// TokenWidened says why an edit that Widens a connection needs its token.
const TokenWidened = "is required again, because this edit adds a repository, an owner, a team or a project"

// Widens reports whether an edit lets a connection use its token for more than before. The token may reach what
// an editor of this tenant may not read, so only somebody who has the token may do that.
func Widens(was, next *trigger.HookSpec) bool {
	if next.Project != "" && !strings.EqualFold(next.Project, was.Project) {
		return true
	}
	followsAll := func(s *trigger.HookSpec) bool { return len(s.Repositories) == 0 && s.Follows("") }
	if followsAll(next) {
		return !followsAll(was)
	}
	// Without a list, a connection polls nothing. So each entry of its first list is new.
	isNew := func(repository string) bool { return len(was.Repositories) == 0 || !was.Follows(repository) }
	return slices.ContainsFunc(next.Repositories, isNew)
}

// hookToken returns what the hook signs in with at its tracker. It is replaced, never rotated.
func hookToken(was, h *trigger.Hook) *Secret {
	sameTracker := was.Server == h.Server && was.Title() == h.Title()
	widens := was.HasToken() && sameTracker && Widens(&was.HookSpec, &h.HookSpec)
	needed := ""
	switch {
	case h.AppID != 0 && was.AppID != h.AppID:
		needed = "is required with app_id: the private key of the GitHub App"
	case h.AppID != 0 && widens:
		needed = TokenWidened + ": the private key of the GitHub App"
	case widens:
		needed = TokenWidened
	case h.Project != "" && was.Token == "":
		needed = "is required with project: triggerd reads its statuses from GitHub"
	}
	return &Secret{
		Field: "token", Owner: h.Owner(), Is: h.TokenField(), Next: new(trigger.Sealed), RotatingSince: new(time.Time),
		Check:    func(text string) error { return checkToken(&h.HookSpec, text) },
		Optional: needed == "" && (!was.HasToken() || was.Title() != h.Title() || was.Auth != h.Auth), Needed: needed,
	}
}

// checkToken returns what is wrong with a token, or with the private key of an App.
func checkToken(s *trigger.HookSpec, text string) error {
	_, hasAPI := providers.Of(s).(provider.Tracker)
	ofApp := s.AppID != 0
	isKey := strings.HasPrefix(text, "-----BEGIN")
	switch {
	case s.Auth == trigger.AuthSlack && !tokenForm.MatchString(text):
		return tracker.Fieldf("token", "must be an app-level token as Slack shows it: one line that begins with xapp-")
	case !s.IsGitHub() && !hasAPI && s.Auth != trigger.AuthSlack:
		return tracker.Fieldf("token", "must be omitted: a connection with the provider %s only receives webhooks", s.Provider)
	case isKey && !ofApp && s.IsGitHub():
		return tracker.Fieldf("token", "is the private key of a GitHub App: set app_id to that App's id")
	case ofApp && !isRSAKey(text):
		return tracker.Fieldf("token", "must be the private key of the GitHub App: the whole .pem file that GitHub generated")
	case !ofApp && !tokenForm.MatchString(text):
		return tracker.Fieldf("token", "must be a token as %s shows it: one line without spaces", s.Title())
	}
	return nil
}

func isRSAKey(text string) bool {
	block, _ := pem.Decode([]byte(text))
	if block == nil {
		return false
	}
	_, err := x509.ParsePKCS1PrivateKey(block.Bytes)
	return err == nil
}
