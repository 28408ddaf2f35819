package admin

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
)

const (
	// importsAtOnce is how many tenants the command waits for at a time.
	importsAtOnce = 25
	importPoll    = 500 * time.Millisecond
)

// tenantImport is the import of one tenant. It waits for the cards, prunes, and then waits for the deletions.
type tenantImport struct {
	tenantID string
	// progress is the latest response.
	progress importProgress
	isPruned bool
	// missing counts triggerd's cards and boards that PostgreSQL had no copy of.
	missing int
}

type importProgress struct {
	Mark    int64 `json:"mark"`
	Pending bool  `json:"pending"`
	Left    int   `json:"left"`
	Stuck   int   `json:"stuck"`
}

func (t *tenantImport) isDone() bool { return t.isPruned && !t.progress.Pending }

// importTenants imports some tenants side by side, and prints each result.
func importTenants(ctx context.Context, a *call.APIClient, tenantIDs []string) error {
	var running []*tenantImport
	started, finished, stuck := 0, 0, 0
	var shownAt time.Time
	for finished < len(tenantIDs) {
		for ; len(running) < importsAtOnce && started < len(tenantIDs); started++ {
			t := &tenantImport{tenantID: tenantIDs[started]}
			if err := a.Post(ctx, t.path("import"), nil, &t.progress); err != nil {
				return fmt.Errorf("import the tenant %s: %w", t.tenantID, call.NoTenant(t.tenantID, err))
			}
			running = append(running, t)
		}
		if time.Since(shownAt) >= progressEvery {
			shownAt = time.Now()
			noteImportProgress(a, running, finished, len(tenantIDs))
		}
		if err := retry.Sleep(ctx, importPoll); err != nil {
			return err
		}
		for _, t := range running {
			if err := t.advance(ctx, a); err != nil {
				return fmt.Errorf("import the tenant %s: %w", t.tenantID, err)
			}
			if !t.isDone() {
				continue
			}
			finished++
			stuck += t.progress.Stuck
			if err := a.Say("%s", t.result()); err != nil {
				return err
			}
		}
		running = slices.DeleteFunc(running, (*tenantImport).isDone)
	}
	if stuck > 0 {
		a.Note("`triggerd status` names what is stuck, and why.")
		return exit.ErrTroubles
	}
	return nil
}

func noteImportProgress(a *call.APIClient, running []*tenantImport, finished, all int) {
	left := 0
	for _, t := range running {
		left += t.progress.Left
	}
	text := fmt.Sprintf("importing: %d of %s done", finished, wording.Plural(all, "tenant"))
	if left > 0 {
		text += fmt.Sprintf("; cards and boards left: %d", left)
	}
	a.Note("%s", text)
}

func (t *tenantImport) path(operation string) string {
	return call.TenantPath(t.tenantID, "postgres", operation)
}

// advance reads the progress, and prunes once the cards have arrived.
func (t *tenantImport) advance(ctx context.Context, a *call.APIClient) error {
	if _, err := a.Get(ctx, t.path("import"), url.Values{"mark": {strconv.FormatInt(t.progress.Mark, 10)}}, &t.progress); err != nil {
		return err
	}
	if t.progress.Pending || t.isPruned {
		return nil
	}
	for query := (url.Values{}); !t.isPruned; {
		var pruned struct {
			Missing int    `json:"missing"`
			Next    string `json:"next"`
		}
		if _, err := a.Do(ctx, client.Request{Method: http.MethodPost, Path: t.path("prune"), Query: query}, &pruned); err != nil {
			return err
		}
		t.missing += pruned.Missing
		t.isPruned = pruned.Next == ""
		query.Set("after", pruned.Next)
	}
	if t.missing == 0 {
		return nil
	}
	_, err := a.Get(ctx, t.path("import"), nil, &t.progress) // a new mark, behind the deletions
	return err
}

func (t *tenantImport) result() string {
	text := t.tenantID + ": imported"
	if t.missing > 0 {
		text += fmt.Sprintf("; cards and boards that only triggerd had: %d", t.missing)
	}
	if t.progress.Stuck > 0 {
		text += fmt.Sprintf("; stuck: %d", t.progress.Stuck)
	}
	return text
}
