package monitor

import (
	"cmp"
	"errors"

	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/store/majority"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// reportNoMajority prints a missing majority as a problem, if that has prevented the check. Without a primary, a
// command can't connect, and a server can't read the token. Other errors stay.
func (c *StatusCmd) reportNoMajority(std output.Streams, err error) error {
	if !errors.Is(err, majority.ErrMissing) && !client.HasCode(err, majority.Code) {
		return err
	}
	troubles := []ops.Trouble{ops.NoMajority()}
	if c.ForPeople() {
		return cmp.Or(c.trouble(std.Out, &troubles[0], ""), exit.ErrTroubles)
	}
	return cmp.Or(c.Print(std.Out, ops.HealthReport{Troubles: troubles}), exit.ErrTroubles)
}
