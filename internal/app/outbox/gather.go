package outbox

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/model/cardoutbox"
)

// In a backlog, the pages of several reads form one cohort, and the next cohort waits for most of that one. So each step
// has hundreds of changes, and a replica holds no more changes than it can finish within the relay's time limits.

const (
	// shortPageMax is the most changes of a tenant that count for a cohort's width. Longer pages take turns with their cards.
	shortPageMax = 10
	// The width of a cohort is the number of changes from which it takes no further read.
	widthMin   = cardoutbox.PageUnits / 2
	widthFirst = 2 * cardoutbox.PageUnits
	widthMax   = 4 * cardoutbox.PageUnits
	// A cohort also takes no further read once it has this many tenants or bytes.
	cohortTenantsMax = 6 * cardoutbox.PageUnits
	cohortBytesMax   = 1 * mib
	// cohortTime is how long a cohort should take. A slower database gets narrower cohorts.
	cohortTime = time.Second
)

// cohortPatience is how long the next cohort waits at most, because many tenants may be blocked (T6).
var cohortPatience = batch.Limit{Commands: 20, Min: 3 * cohortTime / 2, Max: 10 * time.Second}

// gathering has the pages of the latest reads, which begin together.
type gathering[E any] struct {
	pages         []tenantPage[E]
	weight, bytes int
}

func (g *gathering[E]) add(page tenantPage[E]) {
	g.pages = append(g.pages, page)
	g.weight += page.weight
	g.bytes += page.bytes
}

func (g *gathering[E]) has(tenantID string) bool {
	return slices.ContainsFunc(g.pages, func(page tenantPage[E]) bool { return page.tenantID == tenantID })
}

// reaches reports whether the pages are enough for a cohort of a width.
func (g *gathering[E]) reaches(width int) bool {
	return g.weight >= width || len(g.pages) >= cohortTenantsMax || g.bytes >= cohortBytesMax
}

// progress counts the weight of a cohort's pages that have ended.
type progress struct {
	weight int
	began  time.Time
	ended  atomic.Int64
	// mostly is closed once three quarters of the weight have ended.
	mostly chan struct{}
}

func newProgress(weight int) *progress {
	return &progress{weight: weight, began: time.Now(), mostly: make(chan struct{})}
}

func (p *progress) add(weight int) {
	most := p.weight - p.weight/4
	ended := int(p.ended.Add(int64(weight)))
	if ended >= most && ended-weight < most {
		close(p.mostly)
	}
}

// cohortPace adapts the width of a queue's cohorts to the database. The zero value is ready.
type cohortPace struct {
	adapted int
}

func (c *cohortPace) width() int { return cmp.Or(c.adapted, widthFirst) }

// await waits for most of a cohort, and chooses the next width by the time that has taken. store may be nil.
func (c *cohortPace) await(ctx context.Context, cohort *progress, store batch.Timed) {
	if cohort.weight < widthMin {
		return
	}
	select {
	case <-cohort.mostly:
	case <-time.After(cohortPatience.On(store)):
	case <-ctx.Done():
	}
	fitting := time.Duration(cohort.weight) * cohortTime / max(time.Since(cohort.began), time.Millisecond)
	c.adapted = min(max(int(fitting), widthMin), widthMax)
}
