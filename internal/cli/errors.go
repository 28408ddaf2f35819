package cli

import (
	"errors"
	"net/http"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/exit"
)

func exitCode(err error) int {
	var gone *call.MissingError
	switch {
	case err == nil:
		return exit.Done
	case errors.Is(err, exit.ErrDiffers):
		return exit.Differs
	case errors.Is(err, exit.ErrTroubles):
		return exit.Troubles
	case errors.As(err, &gone) && !gone.Malformed, call.IsStatus(err, http.StatusNotFound):
		return exit.Missing
	}
	return exit.Failed
}
