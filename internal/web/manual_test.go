package web

import (
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/net/html"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/web/manual"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

var docs = os.DirFS("../../docs")

// tagsIn returns the attributes of each start tag in a page.
func tagsIn(body string) (tags []map[string]string) {
	tokens := html.NewTokenizer(strings.NewReader(body))
	for tokens.Next() != html.ErrorToken {
		attributes := make(map[string]string)
		for _, a := range tokens.Token().Attr {
			attributes[a.Key] = a.Val
		}
		if len(attributes) > 0 {
			tags = append(tags, attributes)
		}
	}
	return tags
}

// Every link, anchor and picture of the manual works without a sign-in, and leads to every page.
func TestManual_Crawl(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const repository = "https://github.com/triggerd/triggerd/blob/main/"
	for name, mode := range proxyModes {
		t.Run(name, func(t *testing.T) {
			tier.SoakUnless(t, name != "sub-path kept")
			t.Parallel()
			v := proxied(t, mode, nil).visit(t)
			// found has the paths and the paths with an id that exist, and linked a page that links to each.
			found := make(map[string]bool)
			linked := map[string]string{}
			for queue := []string{"/manual", "/manual/search?q=undo"}; len(queue) > 0; queue = queue[1:] {
				at := queue[0]
				if found[at] {
					continue
				}
				found[at] = true
				got := v.get(t, at)
				require.Equal(t, http.StatusOK, got.Status, "%s, from %s", at, linked[at])
				if !strings.HasPrefix(got.Header.Get("Content-Type"), "text/html") {
					continue
				}
				for _, tag := range tagsIn(got.Body) {
					require.Empty(t, tag["style"], "%s: the policy forbids it", at)
					if id := tag["id"]; id != "" {
						require.False(t, found[at+"#"+id], "%s has the id %s twice", at, id)
						found[at+"#"+id] = true
					}
					to := tag["href"] + tag["src"] + tag["action"]
					switch {
					case strings.HasPrefix(to, repository):
						file, _, _ := strings.Cut(strings.TrimPrefix(to, repository), "#")
						_, err := os.Stat("../../" + file)
						require.NoError(t, err, at)
					case to == "", strings.HasPrefix(to, "https://"):
					case strings.HasPrefix(to, "#"):
						linked[at+to] = at
					default:
						rest, below := strings.CutPrefix(to, mode.prefix+"/")
						require.True(t, below, "%s links to %s", at, to)
						linked["/"+rest] = at
						target, _, _ := strings.Cut(rest, "#")
						queue = append(queue, "/"+target)
					}
				}
			}
			for to, from := range linked {
				unescaped, err := url.PathUnescape(to)
				require.NoError(t, err)
				assert.True(t, found[unescaped], "%s links to %s", from, to)
			}
			require.NoError(t, fs.WalkDir(docs, ".", func(name string, _ fs.DirEntry, err error) error {
				if path.Ext(name) == ".md" && !manual.IsForContributors(name) {
					assert.True(t, found[manual.Address(name)], "no link leads to %s", name)
				}
				return err
			}))
		})
	}
}

// getPage requests a path from Pages whose API must not be called.
func getPage(t *testing.T, params Params, target string, cookies ...*http.Cookie) *httptest.ResponseRecorder {
	t.Helper()
	params.API = http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Errorf("%s called %s", target, r.URL) })
	request := httptest.NewRequest(http.MethodGet, target, http.NoBody)
	for _, cookie := range cookies {
		request.AddCookie(cookie)
	}
	response := httptest.NewRecorder()
	New(params).ServeHTTP(response, request)
	return response
}

func TestManual_IsTheSameForEveryone(t *testing.T) {
	t.Parallel()
	params := Params{Manual: docs}
	cookies := []*http.Cookie{{Name: "triggerd", Value: "trg_token"}, {Name: saidCookie, Value: url.QueryEscape(`{"text":"Saved acme."}`)}}
	for _, target := range []string{"/manual", "/manual/triggers", "/manual/search"} {
		got := getPage(t, params, target, cookies...)
		require.Equal(t, http.StatusOK, got.Code)
		require.Equal(t, getPage(t, params, target).Body.String(), got.Body.String())
		require.Empty(t, got.Header().Values("Set-Cookie"))
	}
	require.Equal(t, getPage(t, params, "/manual/triggers").Body.String(), getPage(t, params, "/manual/triggers.md").Body.String())
}

func TestManual_ASearchStaysText(t *testing.T) {
	t.Parallel()
	v := proxied(t, proxyModes["sub-path kept"], nil).visit(t)
	for _, query := range []string{`"><script>alert(1)</script>`, userText, `<zzqq/>`, `{{.Me}} *a* [b](c)`} {
		got := v.get(t, "/manual/search?q="+url.QueryEscape(query))
		require.Equal(t, http.StatusOK, got.Status)
		require.Contains(t, got.Body, `name="q" value="`+html.EscapeString(query)+`"`)
		require.NotRegexp(t, `<script>|<zzqq|<a href="[^"]*/w/acme`, got.Body)
	}
	long := v.get(t, "/manual/search?q="+strings.Repeat("z", 10_000))
	require.Contains(t, long.Body, "“<bdi>"+strings.Repeat("z", manual.QueryMaxLength)+"</bdi>”")
}

func TestManual_AnUnknownPageOffersTheSearch(t *testing.T) {
	t.Parallel()
	got := getPage(t, Params{Manual: docs}, "/manual/old/glossary.md")
	require.Equal(t, http.StatusNotFound, got.Code)
	require.Contains(t, got.Body.String(), `name="q" value="old glossary"`)
	require.Contains(t, got.Body.String(), `href="`+manual.Address("docs/reference/glossary.md")+`"`)
}

func TestManual_WithoutFilesRedirectsToTheRepository(t *testing.T) {
	t.Parallel()
	for target, file := range map[string]string{
		"/manual": "README.md", "/manual/search?q=undo": "README.md", "/manual/ops/backup": "ops/backup.md",
		"/manual/triggers.md": "triggers.md", "/manual/openapi.yaml": "openapi.yaml", "/manual/%2E%2E/%2E%2E/x": "x.md",
	} {
		got := getPage(t, Params{Version: "v0.7.0"}, target)
		require.Equal(t, http.StatusFound, got.Code)
		require.Equal(t, "https://github.com/triggerd/triggerd/blob/v0.7.0/docs/"+file, got.Header().Get("Location"))
	}
}

func TestManual_PagesForContributorsRedirectToTheRepository(t *testing.T) {
	t.Parallel()
	for target, file := range map[string]string{
		"/manual/adr":            "adr",
		"/manual/adr/":           "adr",
		"/manual/adr/0003-tail":  "adr/0003-tail.md",
		"/manual/dev":            "dev",
		"/manual/dev/":           "dev",
		"/manual/dev/testing.md": "dev/testing.md",
	} {
		_, err := fs.Stat(docs, file)
		require.NoError(t, err)
		for _, files := range []fs.FS{docs, nil} {
			got := getPage(t, Params{Manual: files, Version: "v0.8.0"}, target)
			require.Equal(t, http.StatusFound, got.Code, target)
			require.Equal(t, "https://github.com/triggerd/triggerd/blob/v0.8.0/docs/"+file, got.Header().Get("Location"))
		}
	}
}

// manualLinks returns a page's links to the manual. Each must open a new tab, which keeps the page's form.
func manualLinks(t *testing.T, body string) (links []string) {
	t.Helper()
	for _, tag := range tagsIn(body) {
		if strings.HasPrefix(tag["href"], manual.Root) {
			require.Equal(t, "_blank", tag["target"], tag["href"])
			links = append(links, tag["href"])
		}
	}
	return links
}

func TestManual_IsLinkedWithAndWithoutASignIn(t *testing.T) {
	t.Parallel()
	s := setup(t)
	for _, target := range []string{"/sign-in", "/w/"} {
		require.Equal(t, []string{manual.Root}, manualLinks(t, s.visit(t).get(t, target).Body), target)
	}
	require.Equal(t, []string{manual.Root}, manualLinks(t, s.as(t, trigger.RoleViewer).get(t, "/w/acme/runs").Body))
}

func TestManual_IsLinkedFromTheEditorAndItsWarnings(t *testing.T) {
	t.Parallel()
	s, v := editorSite(t, 1)
	s.do(t, s.token(t, trigger.RoleEditor), http.MethodPost, "/subscriptions",
		`{"name":"odd","outsiders":"allow","on":{"board":"plan","kinds":["card.created"],"actors":["The Team"]},"do":{"add_labels":["new"]}}`, nil)
	body := v.get(t, "/w/acme/triggers/odd").Body
	between := func(from, to string) string {
		_, rest, found := strings.Cut(body, from)
		require.True(t, found, from)
		part, _, _ := strings.Cut(rest, to)
		return part
	}
	require.Equal(t, []string{manual.Address("docs/triggers.md#choose-who-can-fire-a-trigger-and-ignore-bots")}, manualLinks(t, between("Warning about", "</p>")))
	require.Contains(t, manualLinks(t, between("In CEL", "</details>")), manual.Address("docs/triggers.md#cel-expressions-and-regex-matching"))
	require.Contains(t, manualLinks(t, between(`class="topics`, "</p>")), manual.Address("docs/plan.md#forecast"))
	require.Contains(t, manualLinks(t, between("Require approval each time", "</details>")), manual.Address("docs/reference/launch-control.md#limit-concurrent-runs-and-launches-or-require-approval"))
	require.Equal(t, []string{manual.Address("docs/reference/launch-control.md#wait-for-blockers")}, manualLinks(t, between("blockers are finished</label>", "</details>")))
	parts := strings.Split(between(`id="actions"`, `class="yaml"`), `<details id="row-`)[1:]
	require.Greater(t, len(parts), 5)
	for _, part := range parts {
		require.NotEmpty(t, manualLinks(t, part), part)
	}
}

func TestManual_IsLinkedFromProblems(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	s.effect(t, 1, trigger.StateFailed, nil)
	s.effect(t, 2, trigger.StateReconcile, nil)
	s.effect(t, 3, trigger.StateHeld, func(e *trigger.Effect) { e.Reason = trigger.ReasonRounds })
	require.Subset(t, manualLinks(t, s.as(t, trigger.RoleViewer).get(t, "/w/acme/attention").Body), []string{
		manual.Address("docs/troubleshooting.md#retry-a-failed-launch"),
		manual.Address("docs/troubleshooting.md#unconfirmed-launches"),
		manual.Address("docs/reference/launch-control.md#rounds"),
	})
}

// Any tracker's connection can fail, and a person who starts a runner doesn't implement its protocol.
func TestManual_ProblemsLeadToTheirReadersGuide(t *testing.T) {
	t.Parallel()
	require.Equal(t, "docs/trackers.md#when-the-tracker-fails", troubleSection(ops.Trouble{Kind: ops.TroubleHook}))
	require.Equal(t, "docs/agents.md#restart-or-lose-a-runner", newInboxItem(&ops.InboxItem{Kind: ops.InboxAbsent}).Section())
	require.Equal(t, "docs/agents.md#usage-limits-and-outages", newInboxItem(&ops.InboxItem{Kind: ops.InboxDeferred}).Section())
}

// enumOf returns the values that the API allows for a field.
func enumOf[T any](t *testing.T, name string) []string {
	t.Helper()
	field, _ := reflect.TypeFor[T]().FieldByName(name)
	require.NotEmpty(t, field.Tag.Get("enum"))
	return strings.Split(field.Tag.Get("enum"), ",")
}

// TestPagesNamedInCodeExist checks that the sections exist.
func TestManual_HasASectionForEachKindOfProblem(t *testing.T) {
	t.Parallel()
	for _, kind := range enumOf[ops.Trouble](t, "Kind") {
		require.NotEmpty(t, troubleSection(ops.Trouble{Kind: ops.TroubleKind(kind)}), kind)
	}
	for _, state := range enumOf[ops.EffectCause](t, "State") {
		require.NotEmpty(t, launchSection(trigger.State(state), ""), state)
	}
	states := map[ops.InboxKind]trigger.State{ops.InboxQuestion: trigger.StateRunning, ops.InboxHold: trigger.StateHeld, ops.InboxTrouble: trigger.StateFailed}
	for _, kind := range enumOf[ops.InboxItem](t, "Kind") {
		item := ops.InboxItem{Kind: ops.InboxKind(kind), State: states[ops.InboxKind(kind)]}
		require.NotEmpty(t, newInboxItem(&item).Section(), kind)
	}
}
