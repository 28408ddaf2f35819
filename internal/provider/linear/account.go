package linear

import "context"

// AccountID implements provider.Identifier.
func (c *client) AccountID(ctx context.Context) (string, error) {
	r, err := c.call(ctx, queryViewer, nil)
	return r.Viewer.ID, err
}
