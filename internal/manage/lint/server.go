package lint

import (
	"fmt"

	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// ServerWarnings warns of an edit that gives a connection another server. A card's id is derived from that address.
func ServerWarnings(was, next *trigger.Hook) []match.Warning {
	from := address.Site(was.ServerURL())
	to := address.Site(next.ServerURL())
	if from == to {
		return nil
	}
	const text = "the issues on %s get new cards when they change or are imported. The cards from %s no longer follow their issues, and their timers and sweeps wait: delete those cards, or restore the address"
	return []match.Warning{{Field: "server", Message: fmt.Sprintf(text, to, from)}}
}
