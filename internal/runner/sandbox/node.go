package sandbox

import (
	"context"
	"os/exec"
	"strings"
	"time"
)

// nodeDefaults returns variables for the installed Node.js. With NODE_USE_ENV_PROXY, each process of version 22 prints
// a warning, which fails tests that compare a program's output. Old versions would reject the option against it.
func nodeDefaults(ctx context.Context) []string {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "node", "--version")
	cmd.Dir = "/" // a version manager must not act on the repository's files outside the sandbox
	cmd.WaitDelay = time.Second
	if version, _ := cmd.Output(); strings.HasPrefix(string(version), "v22.") {
		return []string{"NODE_OPTIONS=--disable-warning=UNDICI-EHPA"}
	}
	return nil
}
