package api

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	acmePath       = "/v1/tenants/acme/"
	providerSecret = "whsec_cHJvdmlkZXItcHJvdmlkZXItcHJvdmlkZXItcHJvdmlkZXI="
)

// receiver is a bot on this machine that rejects each launch.
type receiver struct {
	*httptest.Server
	bodies chan string
}

func newReceiver(t *testing.T, reason string) *receiver {
	t.Helper()
	r := &receiver{bodies: make(chan string, 100)}
	r.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		text, _ := io.ReadAll(req.Body)
		r.bodies <- string(text)
		http.Error(w, reason, http.StatusUnprocessableEntity)
	}))
	t.Cleanup(r.Close)
	return r
}

// customerScene has a running engine, and three bots: the provider's closed and shared, and the members' own.
// What members must not see contains "private", or the provider's address.
type customerScene struct {
	*bundle
	t                  *testing.T
	editor, member     string
	provider, customer *receiver
}

func newCustomerScene(t *testing.T, memberNetworks ...netip.Prefix) *customerScene {
	t.Helper()
	s := &customerScene{bundle: setup(t), t: t, provider: newReceiver(t, "private-error"), customer: newReceiver(t, "own-error")}
	sender := launch.New(launch.HTTPParams{Networks: launch.Loopback, MemberNetworks: memberNetworks})
	t.Cleanup(sender.Close)
	s.Launch = sender.Launch
	s.api.CheckAddress = sender.CheckAddress
	s.editor = s.role(t, trigger.RoleEditor, "acme", "sam")
	s.member = s.role(t, trigger.RoleMember, "acme", "sam") // a name proves nothing
	s.byEditor("POST boards", `{"name":"work","columns":[{"id":"todo"},{"id":"done"}]}`)
	s.byEditor("POST bots", s.providerBot("closed", false))
	s.byEditor("POST bots", s.providerBot("shared", true))
	s.ok("POST bots", `{"name":"own","url":"`+s.customer.URL+`","body":{"tenant_id":"other"}}`)
	s.run(t)
	return s
}

func (s *customerScene) providerBot(name string, forMembers bool) string {
	const format = `{"name":%q,"for_members":%t,"url":%q,"secret":%q,"headers":{"X-Team":"private-header"},"body":{"t":"private-template"}}`
	return fmt.Sprintf(format, name, forMembers, s.provider.URL, providerSecret)
}

// as sends a request such as "GET bots".
func (s *customerScene) as(token, request, text string) answer {
	s.t.Helper()
	method, path, _ := strings.Cut(request, " ")
	return s.write(s.t, token, call{method: method, path: acmePath + path, body: text})
}

func (s *customerScene) byEditor(request, text string) string {
	s.t.Helper()
	got := s.as(s.editor, request, text)
	require.Less(s.t, got.Status, 300, "%s: %s", request, got.Body)
	return got.Body
}

// try sends a member's request, and checks that the response has nothing private.
func (s *customerScene) try(request, text string) answer {
	s.t.Helper()
	got := s.as(s.member, request, text)
	s.checkPrivate(request, got.Body)
	return got
}

func (s *customerScene) checkPrivate(where, text string) {
	s.t.Helper()
	assert.NotContains(s.t, text, "private-", where)
	assert.NotContains(s.t, text, s.provider.Listener.Addr().String(), where)
}

func (s *customerScene) ok(request, text string) string {
	s.t.Helper()
	got := s.try(request, text)
	require.Less(s.t, got.Status, 300, "%s: %s", request, got.Body)
	return got.Body
}

func (s *customerScene) denied(request, text string) {
	s.t.Helper()
	got := s.try(request, text)
	assert.Equal(s.t, http.StatusForbidden, got.Status, "%s: %s", request, got.Body)
}

// onNewCards returns a trigger with further fields.
func onNewCards(name, fields string) string {
	return `{"name":"` + name + `","on":{"board":"work","kinds":["card.created"]},` + fields + `}`
}

func (s *customerScene) addCard() {
	s.t.Helper()
	s.ok("POST cards", `{"board":"work","column":"todo","title":"A card","labels":["go"]}`)
}

// await waits until a row of a trigger has a state, and returns the row's path.
func (s *customerScene) await(name string, state trigger.State) (path string) {
	s.t.Helper()
	wait.Until(s.t, name+" is "+string(state), func() bool {
		page := body[Page[Effect]](s.t, s.as(s.editor, "GET effects?state="+string(state), ""), http.StatusOK)
		if i := slices.IndexFunc(page.Items, func(e Effect) bool { return e.Subscription == name }); i >= 0 {
			path = "effects/" + url.PathEscape(page.Items[i].ID)
		}
		return path != ""
	})
	return path
}

// applyFile applies a file whose secret KEY is the provider's.
func (s *customerScene) applyFile(file string) answer {
	s.t.Helper()
	return s.as(s.editor, "POST apply", fmt.Sprintf(`{"file":%q,"secrets":[{"env":"KEY","text":%q}]}`, file, providerSecret))
}
