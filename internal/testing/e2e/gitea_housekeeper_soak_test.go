//go:build soak

package e2e_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const housekeeperBoard = `
boards:
  - {name: team, columns: [{id: todo}, {id: done, terminal: true}]}
connections:
  - {name: gitea, provider: gitea, server: %q, repositories: [%s], board: team, columns: {open: todo, closed: done},
     comments: true, secret: {env: HOOK_SECRET}, token: {env: GITEA_TOKEN}}
`

// housekeeper is a maintainer who uses the CLI, with a server that polls one repository on a real Gitea.
type housekeeper struct {
	t          *testing.T
	repo       *giteatest.Repo
	store      trigger.Store
	env, flags []string
	replica    *chaos.Replica
}

func newHousekeeper(t *testing.T, gitea *giteatest.Server) *housekeeper {
	t.Helper()
	store := testdb.Store(t)
	h := &housekeeper{t: t, repo: gitea.Repo(t), store: store, env: []string{"TRIGGERD_SEAL_KEY=" + seal.NewKey()}}
	gitea.Do(t, giteatest.Owner, http.MethodPut, h.repo.Path("collaborators/"+giteatest.Robot), giteatest.Object{"permission": "admin"}, nil) // to lock
	h.flags = []string{"--mongo-uri", testdb.URI(t), "--database", store.Database().Name()}
	admin, errOut, code := chaos.Run(t, h.env, append([]string{"tokens", "create", "mona", "--role", "admin"}, h.flags...)...)
	require.Zero(t, code, errOut)
	address := freeport.Address(t)
	h.flags = append(h.flags, "--listen", address, "--public-url", "", "--github-every", "8s")
	h.env = append(h.env, "TRIGGERD_SERVER=http://"+address, "TRIGGERD_TOKEN="+strings.TrimSpace(admin), "TRIGGERD_TENANT=home",
		"HOOK_SECRET="+seal.NewKey(), "GITEA_TOKEN="+gitea.Token(t, giteatest.Robot, giteatest.Scopes...))
	h.start()
	h.run("tenants", "create", "home")
	servertest.SkipSaveGrace(t, store, "home")
	h.apply(fmt.Sprintf(housekeeperBoard, gitea.URL, h.repo.Name))
	return h
}

func (h *housekeeper) start() { h.replica = chaos.Serve(h.t, h.env, "replica", h.flags...) }

// run returns both outputs of a command that has to succeed.
func (h *housekeeper) run(args ...string) string {
	h.t.Helper()
	out, errOut, code := chaos.Run(h.t, h.env, args...)
	h.t.Logf("%v\n%s%s", args, out, errOut)
	require.Zero(h.t, code)
	return out + errOut
}

func (h *housekeeper) file(text string) string {
	path := filepath.Join(h.t.TempDir(), "triggers.yaml")
	require.NoError(h.t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func (h *housekeeper) apply(text string, flags ...string) string {
	h.t.Helper()
	return h.run(append([]string{"apply", "-f", h.file(text)}, flags...)...)
}

// await checks rarely, because a check may ask Gitea.
func (h *housekeeper) await(what string, done func() bool) {
	h.t.Helper()
	for deadline := time.Now().Add(wait.Deadline); !done(); time.Sleep(time.Second) {
		if time.Now().After(deadline) {
			h.run("launches", "list")
			require.FailNow(h.t, "waiting for "+what)
		}
	}
}

// endEdit returns when the next change no longer counts as a part of the last one.
func (h *housekeeper) endEdit() {
	began := time.Now()
	h.await("the end of an edit", func() bool { return time.Since(began) > 2*window.Skew })
}

// open opens an outsider's issues, to which a maintainer adds labels, and returns when they have cards.
func (h *housekeeper) open(count int, labels ...string) (issues []*giteatest.Issue) {
	for range count {
		issue := h.repo.Open(h.t, giteatest.Outsider, "It crashes")
		for _, label := range labels {
			issue.Label(h.t, giteatest.Owner, label)
		}
		issues = append(issues, issue)
	}
	h.endEdit()
	h.await("the cards", func() bool {
		_, _, code := chaos.Run(h.t, h.env, "cards", "show", issues[count-1].Name())
		return code == 0
	})
	return issues
}

func (h *housekeeper) comment(by, text string, issues ...*giteatest.Issue) {
	for _, issue := range issues {
		issue.Comment(h.t, by, text)
	}
	h.endEdit()
}

// stateOf describes an issue, as in "closed locked stale".
func (h *housekeeper) stateOf(issue *giteatest.Issue) string {
	state := issue.State(h.t)
	words := []string{"open"}
	if state.Closed {
		words[0] = "closed"
	}
	if issue.Locked(h.t) {
		words = append(words, "locked")
	}
	return strings.Join(append(words, state.Labels...), " ")
}

func (h *housekeeper) awaitState(want string, issues ...*giteatest.Issue) {
	h.t.Helper()
	for _, issue := range issues {
		h.await(issue.Name()+" to be "+want, func() bool { return h.stateOf(issue) == want })
	}
}

func (h *housekeeper) rows(matches func(*trigger.Effect) bool) []trigger.Effect {
	rows, err := h.store.EffectList(h.t.Context(), trigger.EffectQuery{TenantID: "home", Limit: 1000})
	require.NoError(h.t, err)
	return slices.DeleteFunc(rows, func(row trigger.Effect) bool { return !matches(&row) })
}

// awaitRows waits until a trigger has exactly count rows in a state, and returns them.
func (h *housekeeper) awaitRows(name string, state trigger.State, count int) (rows []trigger.Effect) {
	h.t.Helper()
	h.await(fmt.Sprintf("%d %s rows of %s", count, state, name), func() bool {
		rows = h.rows(func(row *trigger.Effect) bool {
			return tracker.NameOf(row.SubscriptionID) == name && row.State == state
		})
		return len(rows) == count
	})
	return rows
}

// awaitRest waits until no action, timer or write is left.
func (h *housekeeper) awaitRest() {
	h.t.Helper()
	h.await("the end of all work", func() bool {
		return len(h.rows(func(row *trigger.Effect) bool { return !row.State.Over() })) == 0
	})
}
