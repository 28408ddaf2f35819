package server

import (
	"context"
	"fmt"
	"strconv"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// identify implements pace.Identify.
func (s *Server) identify(ctx context.Context, hook *trigger.Hook) (string, error) {
	if hook.IsGitHub() {
		client, err := s.access.Background(ctx, hook, "")
		if err != nil {
			return "", err
		}
		viewer, err := client.Viewer(ctx)
		return strconv.FormatInt(viewer.ID, 10), err
	}
	client, err := s.webhooks.Client(hook)
	if err != nil {
		return "", err
	}
	identifier, ok := client.(provider.Identifier)
	if !ok {
		return "", fmt.Errorf("the client of %s can't identify its account", hook.Title())
	}
	return identifier.AccountID(ctx)
}
