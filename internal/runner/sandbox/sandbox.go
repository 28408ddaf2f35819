// Package sandbox confines the commands of a run with bubblewrap.
//
// A command gets new namespaces with the mounts of mounts.go, the variables of environ.go, and a network that has
// only loopback. This program is its first process (inside_linux.go), and offers Unix sockets of the runner as ports
// there. They lead to a proxy for the allowed hosts (proxy.go), and to the run's part of triggerd (gateway.go).
//
// Nothing is mounted below a directory that a command can rearrange, so no link can redirect a mount.
package sandbox

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"golang.org/x/net/http/httpproxy"

	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/internal/text/shellword"
)

// These paths and this address exist only inside.
const (
	// Home is where commands see the bot's home directory.
	Home         = "/run/triggerd/home"
	socketsDir   = "/run/triggerd/ports"
	proxyAddress = "127.0.0.1:22128"
)

// insideArg is the hidden command that makes this program the first process of a sandbox.
const insideArg = "__sandbox"

// namespaces are the arguments of bubblewrap for all but the files.
var namespaces = []string{"--unshare-all", "--die-with-parent", "--new-session", "--as-pid-1", "--cap-drop", "ALL"}

// Params configures a Sandbox.
type Params struct {
	// Hosts, Read and Env are the values of --sandbox-host, --sandbox-read and --sandbox-env.
	Hosts, Read, Env []string
	// HostSource is for the advice about a refused host.
	HostSource HostSource
	// Home is the bot's home directory. It is created if it is missing.
	Home string
	// Commands are the command lines that will run. Their programs are visible.
	Commands []string
	// Private has the paths that stay hidden even inside a visible directory, and Withheld the variables that Env
	// must not name.
	Private, Withheld []string
}

// Sandbox is what the runs of one bot may reach. It is safe for concurrent use.
type Sandbox struct {
	bwrap, self, home string
	view              view
	env               []string
	hosts             hostList
	source            HostSource
	upstream          *httpproxy.Config
	// keyFile is the source of keyFileInside, if there is one.
	keyFile string
}

// New checks the parameters, and that this machine can have a sandbox. Its errors name the flags of `bots run`.
func New(ctx context.Context, p Params) (s *Sandbox, err error) {
	s = &Sandbox{home: p.Home, source: p.HostSource, upstream: httpproxy.FromEnvironment()}
	if s.hosts, err = parseHosts(p.Hosts); err != nil {
		return nil, err
	}
	if s.env, err = environ(p); err != nil {
		return nil, err
	}
	s.env = append(nodeDefaults(ctx), s.env...)
	s.passKeyFile(p.Env)
	if s.self, err = os.Executable(); err != nil {
		return nil, err
	}
	if s.view, err = newView(p, s.self); err != nil {
		return nil, err
	}
	if err := Probe(ctx); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	if s.bwrap, err = exec.LookPath("bwrap"); err != nil {
		return nil, err
	}
	return s, os.MkdirAll(s.home, 0o700)
}

// BotHome returns the bot's home directory, as the runner sees it.
func (s *Sandbox) BotHome() string { return s.home }

// ErrUnavailable is the error of New on a machine that can't have a sandbox. The error of Probe follows it.
var ErrUnavailable = errors.New("no sandbox is available")

// ErrUnsupported is the error of Probe on another system than Linux.
var ErrUnsupported = errors.New("the sandbox needs Linux: start the runner in a container or a virtual machine instead")

const (
	missingRemedy = "bubblewrap is not installed. Install it with `sudo apt install bubblewrap` or `sudo dnf install bubblewrap`"

	forbiddenRemedy = `It needs user namespaces.
On Ubuntu 24.04 and later, allow them with an AppArmor profile:
  echo 'abi <abi/4.0>, profile bwrap %s flags=(unconfined) { userns, }' | sudo tee /etc/apparmor.d/bwrap
  sudo apparmor_parser -r /etc/apparmor.d/bwrap
In a container, such as Docker's, start it with:
  --security-opt seccomp=unconfined --security-opt apparmor=unconfined --security-opt systempaths=unconfined
and on an Ubuntu host, set the sysctl kernel.apparmor_restrict_unprivileged_userns to 0.
Or let the container be the sandbox: pass --sandbox=false --permissions allow.
Elsewhere, the sysctls user.max_user_namespaces and kernel.unprivileged_userns_clone must not be 0`
)

// Probe returns an error with the remedy if this machine can't have a sandbox.
func Probe(ctx context.Context) error {
	if runtime.GOOS != "linux" {
		return ErrUnsupported
	}
	bwrap, err := exec.LookPath("bwrap")
	if err != nil {
		return fmt.Errorf(missingRemedy+". "+forbiddenRemedy, "/usr/bin/bwrap")
	}
	args := slices.Concat(namespaces, []string{"--ro-bind", "/", "/", "--proc", "/proc", "--dev", "/dev", "/bin/sh", "-c", ":"})
	out, err := exec.CommandContext(ctx, bwrap, args...).CombinedOutput() //nolint:gosec // the user's own bubblewrap
	if err != nil {
		return fmt.Errorf("bubblewrap can't create a sandbox here (%w: %s). "+forbiddenRemedy, err, redact.OneLine(string(out)), resolved(bwrap))
	}
	return nil
}

// Line returns a shell command that runs another in the sandbox, in the directory dir. It needs the environment
// of Environ, because the first process inside shows its own.
func (b *Box) Line(line, dir string, mounts []Mount) string {
	own := []Mount{{Path: Home, Source: b.home, Writable: true}, {Path: socketsDir, Source: b.sockets}}
	words := slices.Concat(
		[]string{b.bwrap}, namespaces, b.view.arguments(slices.Concat(own, b.accounts, b.keyFileMounts(), mounts)),
		[]string{"--chdir", dir, "--", b.self, insideArg, line, b.view.userHome}, b.view.links,
	)
	for i, word := range words {
		words[i] = shellword.Quote(word)
	}
	// If SIGTERM ended bubblewrap, the command would be killed without time to clean up.
	return "trap '' TERM; exec " + strings.Join(words, " ")
}

// resolved returns a path without symbolic links; "" if it does not exist.
func resolved(path string) string {
	if !filepath.IsAbs(path) {
		return ""
	}
	target, _ := filepath.EvalSymlinks(path)
	return target
}

// below returns a path relative to a directory, and whether it is that directory or inside it.
func below(dir, path string) (string, bool) {
	relative, err := filepath.Rel(dir, path)
	return relative, err == nil && filepath.IsLocal(relative)
}

func contains(dir, path string) bool {
	_, inside := below(dir, path)
	return inside
}
