package sandbox

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// HostSource says where the user has listed the allowed hosts.
type HostSource struct {
	// File names the runner's file. It is empty if the list comes from flags.
	File string
	// Listed is the list, without the agent's own hosts.
	Listed []string
}

var (
	// plainInYAML matches the hosts that need no quotes in a list.
	plainInYAML = lazyregexp.MustCompile(`^[a-z][\w-]*\.[\w.-]+$`)
	// failedLookup matches how programs report that no name server responds.
	failedLookup = lazyregexp.MustCompile(`(?i)\bEAI_AGAIN\b|getaddrinfo:? ENOTFOUND|failure in name resolution|name or service not known|` +
		`could(n't| not) resolve host|unable to resolve host|UnknownHostException|failed to lookup address|lookup \S+( on \S+: |: no such host)`)
)

// Refusals returns sentences about the hosts that were refused; "" if there were none. The Box may be nil.
func (b *Box) Refusals() string {
	if b == nil {
		return ""
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.refused) == 0 {
		return ""
	}
	return fmt.Sprintf("The sandbox refused connections to `%s`. %s.", strings.Join(b.refused, "`, `"), b.howToAllow())
}

// howToAllow never suggests the flag beside a file, because the flag replaces the file's list. The caller holds b.mu.
func (b *Box) howToAllow() string {
	if b.source.File == "" {
		return "If the work needs one, allow it with `--sandbox-host`"
	}
	const advice = "To allow those that the work needs, %s `%s`: `sandbox-host: [%s]`"
	switch {
	case len(b.source.Listed) == 0:
		return fmt.Sprintf(advice, "add this line to", b.source.File, yamlItems(b.refused))
	case b.ReportURL != "": // a run's text may be published, and the list may have internal names
		return fmt.Sprintf(advice, "extend this line in", b.source.File, "…, "+yamlItems(b.refused))
	}
	var listed []string
	for _, text := range b.source.Listed {
		h, _ := parseHost(text) // this removes the password of a URL
		listed = append(listed, strings.TrimSuffix(h.address(), ":"))
	}
	return fmt.Sprintf(advice, "replace the list in", b.source.File, yamlItems(slices.Concat(listed, b.refused)))
}

func yamlItems(hosts []string) string {
	items := slices.Clone(hosts)
	for i, item := range items {
		if !plainInYAML.MatchString(item) {
			items[i] = strconv.Quote(item)
		}
	}
	return strings.Join(items, ", ")
}

// LookupAdvice returns a sentence, without its period, if a failed command's output reports a failed name lookup;
// otherwise "". In a sandbox that is no outage, because it never has a name server. The Box may be nil.
func (b *Box) LookupAdvice(output string) string {
	if b == nil || !failedLookup.MatchString(output) {
		return ""
	}
	return "The sandbox has no DNS, so a name lookup fails if a program ignores the proxy in HTTPS_PROXY: set " + proxyAddress +
		" as the proxy in that program's settings, or use an https address instead of ssh"
}
