package web

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

const planColumns = "/w/acme/boards/plan/columns"

// planBoard creates the board plan with the default columns. The function lists them; * marks a terminal one.
func planBoard(t *testing.T, s *site, v *visitor) func() string {
	t.Helper()
	v.submit(t, v.get(t, "/w/acme/new-board"), "columns", "name", "plan")
	return func() string {
		board, err := s.Mem.Boards().Get(t.Context(), "acme", "plan")
		require.NoError(t, err)
		var list []string
		for _, c := range board.Columns {
			list = append(list, c.Title()+map[bool]string{true: "*"}[c.Terminal])
		}
		return strings.Join(list, ", ")
	}
}

func TestEditColumns(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	columns := planBoard(t, s, v)
	require.Equal(t, "Backlog, Ready, In progress, Review, Done*", columns())

	page := v.submit(t, v.get(t, planColumns), "add", "add", " Готово <b> ", "name:ready", "Next up")
	require.Equal(t, "Backlog, Next up, In progress, Review, Готово <b>, Done*", columns())
	page = v.submit(t, page, "add", "do", "up:column")
	require.Contains(t, page.Body, `aria-label="Move Готово &lt;b&gt; up" autofocus`)
	page = v.submit(t, page, "add", "do", "down:backlog", "terminal", "review")
	page = v.submit(t, page, "add", "do", "up:ready")
	page = v.submit(t, page, "add", "do", "down:done")
	require.Equal(t, "Next up, Backlog, In progress, Готово <b>, Review*, Done", columns())

	v.post(t, "/w/acme/boards/plan/new-card", "title", "Late", "column", "backlog")
	for message, change := range map[string][]string{
		"because it has 1 card":          {"do", "remove:backlog"},
		"the name of an existing column": {"add", "next UP"},
		"63":                             {"name:done", strings.Repeat("x", 64)},
	} {
		got := v.submit(t, page, "add", append(change, "name:review", "QA")...)
		require.Equal(t, http.StatusUnprocessableEntity, got.Status)
		require.Contains(t, got.Body, message)
		require.Contains(t, got.Body, `name="name:review" value="QA"`, "what was typed stays")
	}
	viewer := s.as(t, trigger.RoleViewer)
	require.NotContains(t, viewer.get(t, planColumns).Body, "Remove")
	viewer.submit(t, page, "add", "do", "remove:done")
	v.submit(t, page, "add", "do", "remove:column")
	require.Equal(t, "Next up, Backlog, In progress, Review*, Done", columns())
}

func TestEditColumnsKeepsConcurrentChanges(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	columns := planBoard(t, s, v)
	stale := v.get(t, planColumns)
	v.submit(t, stale, "add", "add", "QA", "name:ready", "Next", "do", "remove:backlog", "terminal", "")
	v.submit(t, stale, "add", "name:review", "Check", "do", "up:review").shows(t,
		"Changes made in the meantime were kept (the column “Backlog” was removed, the column “Done” is no longer terminal, "+
			"the column “QA” was added, the column “Ready” was renamed to “Next”).")
	require.Equal(t, "Next, Check, In progress, Done, QA", columns())

	got := v.submit(t, stale, "add", "name:ready", "Mine")
	got.shows(t, "Column Ready Theirs Next Yours Mine")
	require.Equal(t, "Next, Check, In progress, Done, QA", columns())
	v.submit(t, got, "add")
	require.Equal(t, "Mine, Check, In progress, Done, QA", columns())

	// Another change lands between the page's read and its write.
	api := s.pages.API
	raced := false
	s.pages.API = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut && !raced {
			raced = true
			v.post(t, planColumns, "add", "Theirs")
		}
		api.ServeHTTP(w, r)
	})
	v.post(t, planColumns, "add", "Ours")
	require.Equal(t, "Mine, Check, In progress, Done, QA, Theirs, Ours", columns())
}

func TestNewCardWithDescriptionAndQuickAdd(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	planBoard(t, s, v)
	got := v.submit(t, v.get(t, "/w/acme/boards/plan/new-card"), "body", "title", " ", "body", "Use **the cache**")
	require.Contains(t, got.Body, "Use **the cache**</textarea>", "a rejected form keeps it")
	got = v.submit(t, got, "body", "title", "Slow")
	require.Contains(t, v.get(t, "/w/acme/cards/plan-1").Body, "<strong>the cache</strong>")

	got = v.submit(t, got, "quick", "column", "review", "title", "Quick")
	require.Regexp(t, `(?s)data-column="review".*>Quick</a>.*Add a card to Review"[^>]* autofocus.*data-column="done"`, got.Body)
	require.NotContains(t, s.as(t, trigger.RoleViewer).get(t, "/w/acme/boards/plan").Body, "Add a card")
}

func TestRemovingAUsedColumnAsksFirst(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v, token := s.as(t, trigger.RoleEditor), s.token(t, trigger.RoleEditor)
	columns := planBoard(t, s, v)
	s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"a","title":"Check it","on":{"board":"plan"},"if":{"columns":["review"]},"bot":"implementer"}`, nil)
	s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"b","on":{"board":"plan","to":"done"},"do":{"move":"review"}}`, nil)

	asked := v.submit(t, v.get(t, planColumns), "add", "do", "remove:review", "name:ready", "Next up")
	asked.shows(t, "Review is used by the trigger “b” and the trigger “Check it”.")
	require.Contains(t, asked.Body, `name="do" value="remove-anyway:review"`)
	require.Equal(t, "Backlog, Ready, In progress, Review, Done*", columns())

	v.submit(t, asked, "add", "do", "remove-anyway:review")
	require.Equal(t, "Backlog, Next up, In progress, Done*", columns())
	inbox := v.get(t, "/w/acme/attention")
	inbox.shows(t, "Choose another value for “Column”.", "Choose another value for “Move to”.")
	require.NotContains(t, inbox.Body, "if.columns")
}
