package git

import (
	"context"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/address"
)

// Remote is a remote of the repository.
type Remote struct {
	Name string
	// Repository is OWNER/NAME in lower case, and Server the likely address of its forge. A local path has neither.
	Repository, Server string
	// HTTP is set if git itself talks to Server.
	HTTP bool

	// sshHost is the host to which ssh connects, if its configuration names another than the URL does.
	sshHost string
}

// Host returns the name of the remote's host; "" for a local path.
func (r Remote) Host() string { return address.Hostname(r.Server) }

// Servers returns the addresses that the remote's forge may have, in the order to try; none for a local path. The
// host in an ssh URL may be an alias, or the forge's name while ssh connects to a host without a web server.
func (r Remote) Servers() []string {
	switch {
	case r.Server == "":
		return nil
	case r.sshHost == "":
		return []string{r.Server}
	case strings.Contains(r.sshHost, ":"):
		return []string{r.Server, "https://[" + r.sshHost + "]"}
	}
	return []string{r.Server, "https://" + r.sshHost}
}

// SameHost reports whether two remotes are on one host, under any of its names. Two local paths are.
func (r Remote) SameHost(other Remote) bool {
	return slices.ContainsFunc(r.hosts(), func(host string) bool { return slices.Contains(other.hosts(), host) })
}

func (r Remote) hosts() []string {
	if r.sshHost == "" {
		return []string{r.Host()}
	}
	return []string{r.Host(), r.sshHost}
}

// RemoteAt is ParseURL with the user's configuration of git and ssh. It does not contact the remote.
func (t Tree) RemoteAt(ctx context.Context, address string) Remote {
	effective, _ := t.Run(ctx, "ls-remote", "--get-url", "--", address)
	return t.resolveRemote(ctx, address, effective)
}

func (t Tree) resolveRemote(ctx context.Context, configured, effective string) Remote {
	remote := parseRemote(configured, effective)
	if remote.Server == "" || ParseURL(configured).HTTP {
		return remote
	}
	host := address.WebHost(t.sshHostOf(ctx, effective))
	if host != remote.Host() {
		remote.sshHost = host
	}
	return remote
}

// Remotes returns the remotes. If one is named origin, it comes first.
func (r *Repo) Remotes(ctx context.Context) (remotes []Remote, err error) {
	names, err := r.Run(ctx, "remote")
	for name := range strings.FieldsSeq(names) {
		configured, _ := r.Run(ctx, "config", "--get", "remote."+name+".url")
		if configured == "" { // only a setting such as prune names it
			continue
		}
		effective, _ := r.Run(ctx, "ls-remote", "--get-url", "--", name) // after insteadOf
		remote := r.resolveRemote(ctx, configured, effective)
		remote.Name = name
		if name == "origin" {
			remotes = append([]Remote{remote}, remotes...)
		} else {
			remotes = append(remotes, remote)
		}
	}
	return remotes, err
}

// parseRemote prefers a configured web address, which insteadOf may redirect to ssh or a mirror. Any other
// may be an abbreviation.
func parseRemote(configured, effective string) Remote {
	named := ParseURL(configured)
	used := ParseURL(effective)
	if !named.HTTP && used.Server != "" {
		return used
	}
	named.HTTP = used.HTTP && used.Server == named.Server
	return named
}

// ParseURL reads the URL of a clone, and drops its credentials. A local path gives the zero value.
func ParseURL(text string) Remote {
	a, web := address.ParseClone(text)
	if a.Server == "" {
		return Remote{}
	}
	return Remote{Repository: strings.ToLower(a.Repository()), Server: a.Server, HTTP: web}
}
