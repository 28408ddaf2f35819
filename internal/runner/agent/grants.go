package agent

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/coder/acp-go-sdk"

	"github.com/triggerd/triggerd/internal/base/atomicfile"
	"github.com/triggerd/triggerd/internal/runner/untrusted"
	"github.com/triggerd/triggerd/internal/text/redact"
)

// grantsFile is the name of the Grants in a job's StateDir.
const grantsFile = "grants.json"

// Quote returns a label and an untrusted text as a question shows them, and whether masking hides nothing but
// secrets in it.
func Quote(label, text string, secrets ...string) (quoted string, whole bool) {
	quoted = block(label, text)
	return redact.Secrets(quoted, secrets...), !masksSyntax(quoted, secrets...)
}

// Grant is a change of a protected file that a person has allowed.
type Grant struct {
	Path string `json:"path"`
	// From and To are the digests of its content. From is empty if the person has allowed To as a whole.
	From string `json:"from,omitempty"`
	To   string `json:"to"`
}

// Digest identifies the content of a file. A missing file counts as empty.
func Digest(content string) string {
	sum := sha256.Sum256([]byte(strings.TrimRight(content, "\n")))
	return hex.EncodeToString(sum[:])
}

// Grants are those of a card, oldest first.
type Grants []Grant

// LoadGrants returns the grants in a job's StateDir. If they are lost, people are asked again.
func LoadGrants(stateDir string) (g Grants) {
	raw, _ := os.ReadFile(filepath.Join(stateDir, grantsFile))
	_ = json.Unmarshal(raw, &g)
	return g
}

// AddGrants stores more grants in a job's StateDir.
func AddGrants(stateDir string, more Grants) error {
	if stateDir == "" || len(more) == 0 {
		return nil
	}
	return atomicfile.WriteJSON(filepath.Join(stateDir, grantsFile), append(LoadGrants(stateDir), more...))
}

// Cover reports whether granted changes alone lead to a file's content, from one of some published ones.
func (g Grants) Cover(path, digest string, published []string) bool {
	allowed := append([]string{""}, published...)
	for _, grant := range g {
		if grant.Path == path && slices.Contains(allowed, grant.From) {
			allowed = append(allowed, grant.To)
		}
	}
	return slices.Contains(allowed, digest)
}

// grants returns what allowing the call means for the protected files of the worktree dir.
func (c toolCall) grants(dir string) (grants Grants) {
	for _, content := range c.content {
		diff := content.Diff
		if diff == nil {
			continue
		}
		path := relativeTo(dir, diff.Path)
		switch {
		case !filepath.IsLocal(path) || !Protected(path):
		case diff.OldText == nil || *diff.OldText == "":
			grants = append(grants, Grant{Path: path, To: Digest(diff.NewText)})
		default:
			before, _ := untrusted.Read(filepath.Join(dir, path), messageMaxBytes)
			after := strings.ReplaceAll(string(before), *diff.OldText, diff.NewText)
			grants = append(grants, Grant{Path: path, From: Digest(string(before)), To: Digest(after)})
		}
	}
	if c.kind == acp.ToolKindDelete {
		for _, path := range c.paths() {
			grants = append(grants, Grant{Path: relativeTo(dir, path), To: Digest("")})
		}
	}
	return grants
}

func relativeTo(dir, path string) string {
	if relative, err := filepath.Rel(dir, path); err == nil {
		return relative
	}
	return filepath.Clean(path)
}
