package web

import (
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/client"
)

// A request for the first page looks for the tenant's boards every boardsPoll, for at most boardsWait.
const (
	boardsPoll = 100 * time.Millisecond
	boardsWait = 2 * time.Second
)

// firstPage follows a link from the application's PostgreSQL, whose tenant may be new. It leads to the triggers once a
// board has arrived, and until then says that it waits.
func (p *Pages) firstPage(c *call) (*page, error) {
	for began := time.Now(); time.Since(began) < boardsWait; {
		var boards api.Page[api.Board]
		if _, err := c.api.Get(c.Context(), client.Path("tenants", c.Tenant, "boards"), nil, &boards); err != nil {
			return nil, err
		}
		if len(boards.Items) > 0 {
			return redirect(pageURL(c.Tenant, "triggers")), nil
		}
		if err := retry.Sleep(c.Context(), boardsPoll); err != nil {
			return nil, err
		}
	}
	c.w.Header().Set("Refresh", "0")
	return &page{Template: "first-page", Title: "Waiting for your boards", Class: "door"}, nil
}
