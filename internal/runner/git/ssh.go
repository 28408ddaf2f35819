package git

import (
	"cmp"
	"context"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// sshConfigTimeout limits `ssh -G`, which runs the commands of "Match exec".
const sshConfigTimeout = 10 * time.Second

var (
	// sshDestination matches a [user@]host that is neither an option nor special to a shell.
	sshDestination = lazyregexp.MustCompile(`^(\w[\w.+-]*@)?\w[\w.+-]*$`)
	sshHostName    = lazyregexp.MustCompile(`(?m)^hostname ([\w.:-]+)\r?$`)
)

// sshHostOf returns the host to which git's ssh would connect for a URL; "" if it is no ssh URL, or ssh can't say.
func (t Tree) sshHostOf(ctx context.Context, remoteURL string) string {
	u, err := address.GitURL(remoteURL)
	if err != nil || !strings.Contains(u.Scheme, "ssh") { // also git+ssh
		return ""
	}
	destination := strings.TrimPrefix(u.User.Username()+"@"+u.Hostname(), "@")
	if !sshDestination.MatchString(destination) {
		return ""
	}
	args := append(t.sshCommand(ctx), "-G")
	if u.Port() != "" {
		args = append(args, "-p", u.Port())
	}
	args = append(args, destination)
	ctx, cancel := context.WithTimeout(ctx, sshConfigTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, args[0], args[1:]...) //nolint:gosec // the user's own ssh command
	cmd.Dir = t.Dir
	cmd.Env = t.environ()
	cmd.WaitDelay = exitGrace
	detach(cmd)
	out, _ := cmd.Output() // ssh may be missing, or not be OpenSSH
	if found := sshHostName.FindSubmatch(out); found != nil {
		return strings.ToLower(string(found[1]))
	}
	return ""
}

// sshCommand returns the command that git runs as ssh.
func (t Tree) sshCommand(ctx context.Context) []string {
	configured, _ := t.Run(ctx, "config", "--get", "core.sshCommand")
	if line := cmp.Or(os.Getenv("GIT_SSH_COMMAND"), configured); line != "" {
		return []string{"sh", "-c", line + ` "$@"`, "ssh"}
	}
	return []string{cmp.Or(os.Getenv("GIT_SSH"), "ssh")}
}
