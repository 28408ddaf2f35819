package outbox

import (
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
	widthFirst = cardoutbox.PageUnits
	widthMax   = 4 * cardoutbox.PageUnits
	// A cohort also takes no further read once it has this many tenants or bytes.
	cohortTenantsMax = 6 * cardoutbox.PageUnits
	cohortBytesMax   = 1 * mib
	// cohortTime is how long a cohort should take. A slower database gets narrower cohorts.
	cohortTime = time.Second
	// widthMaxAge is how long a measured width is trusted. The next backlog may follow an outage, and find a slower database.
	widthMaxAge = 30 * time.Second
)

// cohortPatience is how long the next cohort waits for one that takes no step, because many tenants may be blocked (T6).
// It waits up to Max for one that is only slow.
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
	cohort batch.Cohort
	weight int
	began  time.Time
	ended  atomic.Int64
	// mostly is closed once three quarters of the weight have ended. took is set before that.
	mostly chan struct{}
	took   time.Duration
}

func newProgress(weight int) *progress {
	return &progress{weight: weight, began: time.Now(), mostly: make(chan struct{})}
}

func (p *progress) add(weight int) {
	most := p.weight - p.weight/4
	ended := int(p.ended.Add(int64(weight)))
	if ended >= most && ended-weight < most {
		p.took = time.Since(p.began)
		close(p.mostly)
	}
}

// await reports whether most of the cohort has ended within cohortPatience. store may be nil.
func (p *progress) await(ctx context.Context, store batch.Timed) bool {
	for {
		select {
		case <-p.mostly:
			return true
		default:
		}
		sinceBegin := time.Since(p.began)
		sinceStep := min(time.Since(p.cohort.LatestStep()), sinceBegin)
		left := min(cohortPatience.On(store)-sinceStep, cohortPatience.Max-sinceBegin)
		if left <= 0 || ctx.Err() != nil {
			return false
		}
		select {
		case <-p.mostly:
		case <-time.After(left):
		case <-ctx.Done():
		}
	}
}

// cohortPace adapts the width of a queue's cohorts to the database. The zero value is ready.
type cohortPace struct {
	// latest is the cohort that the next one waits for; nil if there is none.
	latest *progress
	// adapted is the width that suited the cohort that began at adaptedAt.
	adapted   int
	adaptedAt time.Time
}

func (c *cohortPace) width() int {
	if time.Since(c.adaptedAt) > widthMaxAge {
		return widthFirst
	}
	return c.adapted
}

// begin returns the progress of a new cohort.
func (c *cohortPace) begin(weight int) *progress {
	cohort := newProgress(weight)
	if weight >= widthMin {
		c.latest = cohort
	}
	return cohort
}

// await waits for most of the latest cohort, and chooses the next width by the time that has taken. store may be nil.
func (c *cohortPace) await(ctx context.Context, store batch.Timed) {
	cohort := c.latest
	if cohort == nil {
		return
	}
	c.latest = nil
	fitting := 0
	if cohort.await(ctx, store) {
		fitting = int(time.Duration(cohort.weight) * cohortTime / max(cohort.took, time.Millisecond))
	}
	c.adapted = max(min(fitting, 2*c.width(), widthMax), widthMin)
	c.adaptedAt = cohort.began
}
