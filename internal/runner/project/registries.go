package project

import (
	"context"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/redact"
)

const (
	askTimeout = 2 * time.Minute
	// firstForwardedPort is the lowest port of loopback that a sandbox can offer.
	firstForwardedPort = 1024
)

var (
	webURL    = lazyregexp.MustCompile(`https?://[^\s,|"']+`)
	plainHost = lazyregexp.MustCompile(`^[\w.:-]+$`)
	// userinfo matches the credentials of a URL, even if they contain characters that should be escaped.
	userinfo   = lazyregexp.MustCompile(`://[^\s/]*@|://[^\s/:\[]*:\d*[^\d\s/,|]\S*@`)
	secretWord = lazyregexp.MustCompile(`(?i)token|password|passphrase|secret|credentials|<httpHeaders|\benv\b`)
)

// ask returns the output of a package manager; "" if it fails. env overrides the user's variables.
func (s *survey) ask(ctx context.Context, env []string, program string, args ...string) string {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, args...) //nolint:gosec // nothing of it is from the checkout
	cmd.Dir = s.scratch
	offline := []string{"GOTOOLCHAIN=local", "COREPACK_ENABLE_NETWORK=0", "npm_config_update_notifier=false"}
	cmd.Env = slices.Concat(cmd.Environ(), env, offline)
	cmd.WaitDelay = time.Second
	out, err := cmd.Output()
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(out))
}

func addOnce(list *[]string, entry string) {
	if !slices.Contains(*list, entry) {
		*list = append(*list, entry)
	}
}

func (s *survey) noteUnknown(manager string) {
	s.note("%s did not name all its hosts. The dry run lists those to add to `sandbox-host`.", manager)
}

func (s *survey) noteCredentials(source string) {
	s.note("The credentials in %s were left out. If the registry needs them, log in to it in `triggerd bots shell`, or name a variable in `sandbox-env`. The agent can read them.", source)
}

// allow adds the hosts of the URLs in a setting.
func (s *survey) allow(setting string) {
	for _, address := range webURL.FindAllString(userinfo.ReplaceAllString(setting, "://"), -1) {
		u, err := url.Parse(address)
		if err != nil || !plainHost.MatchString(u.Hostname()) {
			continue
		}
		port, _ := strconv.Atoi(u.Port())
		isLoopback := strings.EqualFold(u.Hostname(), "localhost") || net.ParseIP(u.Hostname()).IsLoopback()
		if isLoopback && port < firstForwardedPort {
			s.note("The sandbox can't reach the registry on %s, because its port is below %d.", u.Host, firstForwardedPort)
			continue
		}
		addOnce(&s.Hosts, strings.ToLower(u.Host))
	}
}

// finder returns the values of one kind in the text of a file.
type finder func(text string) []string

// captures returns a finder for the first group of a pattern.
func captures(pattern *lazyregexp.Regexp) finder {
	return func(text string) (values []string) {
		for _, match := range pattern.FindAllStringSubmatch(text, -1) {
			values = append(values, match[1])
		}
		return values
	}
}

// allowFrom adds the hosts of the URLs in files of the checkout, and reports whether there are any.
// Others have written those files, so the user is told.
func (s *survey) allowFrom(urls finder, names ...string) (found bool) {
	for _, name := range names {
		known := len(s.Hosts)
		for _, address := range urls(s.read(name)) {
			s.allow(address)
			found = true
		}
		if added := s.Hosts[known:]; len(added) > 0 {
			s.note("The repository's %s names %s. Keep that in `sandbox-host` only if the agent may reach it.", name, strings.Join(added, ", "))
		}
	}
	return found
}

// withoutCredentials returns a setting without the credentials of its URLs; "" if it has a secret elsewhere.
func withoutCredentials(setting string) string {
	setting = userinfo.ReplaceAllString(setting, "://")
	hasToken := slices.ContainsFunc(webURL.FindAllString(setting, -1), func(address string) bool { return len(redact.InURL(address)) > 0 })
	if hasToken || redact.HasKnownToken(setting) {
		return ""
	}
	return setting
}

// set gives a variable the user's setting, and allows its hosts.
func (s *survey) set(name, setting string) {
	s.allow(setting)
	public := withoutCredentials(setting)
	if public != setting {
		s.noteCredentials("the value for " + name)
	}
	if public != "" {
		addOnce(&s.Env, name+"="+public)
	}
}

// show makes the files visible that a user's setting names.
func (s *survey) show(paths ...string) {
	for _, path := range paths {
		path = strings.TrimPrefix(path, "file://")
		if _, err := os.Stat(path); err == nil && filepath.IsAbs(path) {
			addOnce(&s.Read, path)
		}
	}
}

// share makes a file in the user's home visible if it names registries, and has no secret.
func (s *survey) share(urls finder, name string) {
	text := readText(filepath.Join(os.Getenv("HOME"), name))
	found := urls(text)
	s.allow(strings.Join(found, " "))
	switch {
	case len(found) == 0:
	case secretWord.MatchString(text) || withoutCredentials(text) != text:
		s.note("~/%s may have credentials, so the sandbox does not get it. Create the bot's own in `triggerd bots shell`.", name)
	default:
		addOnce(&s.Read, "~/"+name)
	}
}

// noteNetrc tells the user if Go or pip would log in to an allowed host with ~/.netrc.
func (s *survey) noteNetrc() {
	words := strings.Fields(readText(filepath.Join(os.Getenv("HOME"), ".netrc")))
	for _, host := range s.Hosts {
		if name, _, _ := strings.Cut(host, ":"); slices.Contains(words, name) || slices.Contains(words, host) {
			s.noteCredentials("~/.netrc")
		}
	}
}
