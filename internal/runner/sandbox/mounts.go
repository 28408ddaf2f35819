package sandbox

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// Mount makes a file or directory visible to one command. A read-only one may be missing.
type Mount struct {
	// Path is where the command sees Source, which is Path if it is empty.
	Path, Source string
	Writable     bool
}

var (
	system = []string{
		"/usr", "/bin", "/sbin", "/lib", "/lib32", "/lib64", "/etc", "/opt", "/sys",
		"/nix/store", "/home/linuxbrew/.linuxbrew", "/var/lib/ca-certificates", "/var/lib/gems",
	}
	// systemSecrets are readable if the runner is root, or shares its user with a server.
	systemSecrets = []string{"/etc/triggerd", "/etc/shadow", "/etc/shadow-", "/etc/gshadow", "/etc/gshadow-", "/etc/ssh", "/etc/ssl/private"}
	// reserved are the paths that the sandbox provides itself.
	reserved = []string{"/proc", "/dev", "/tmp", "/var/tmp", Home}
)

// view is the part of the machine's files that all commands see.
type view struct {
	// mounts has the arguments of bubblewrap, and covers the empty directories among them.
	mounts, covers []string
	// links are the paths below userHome that the bot's home gets a link to.
	userHome string
	links    []string
}

// place is a path that is either shown or hidden.
type place struct {
	path   string
	hidden bool
}

func newView(p Params, self string) (view, error) {
	v := view{userHome: filepath.Clean(cmp.Or(os.Getenv("HOME"), "/nonexistent"))}
	private := slices.Concat(p.Private, systemSecrets, []string{v.userHome, os.TempDir()})
	shown := slices.DeleteFunc(toolchains(v.userHome, p.Commands), func(path string) bool {
		return isReserved(path) || slices.ContainsFunc(private, func(secret string) bool { return contains(resolved(path), resolved(secret)) })
	})
	private = append(private, npmLogins(shown)...)
	for _, pattern := range homeToolchains {
		names, _ := fs.Glob(os.DirFS(v.userHome), pattern)
		v.links = append(v.links, names...)
	}
	for _, typed := range p.Read {
		path, err := readablePath(typed, v.userHome)
		if err != nil {
			return v, err
		}
		shown = append(shown, path)
		if name, inHome := below(v.userHome, path); inHome {
			v.links = append(v.links, name)
		}
	}
	v.mount(places(slices.Concat(system, shown, []string{self}), private))
	return v, nil
}

// readablePath checks a value of --sandbox-read.
func readablePath(typed, home string) (string, error) {
	first, rest, _ := strings.Cut(typed, "/")
	path := typed
	if slices.Contains([]string{"~", "$HOME", "${HOME}"}, first) {
		path = filepath.Join(home, rest)
	}
	path, err := filepath.Abs(path)
	switch {
	case typed == "" || err != nil || resolved(path) == "":
		return "", tracker.Fieldf("--sandbox-read", "must be a file or directory that exists, not %q", typed)
	case isReserved(path):
		return "", tracker.Fieldf("--sandbox-read", "can't be %s, where the sandbox has its own files: name a narrower path", path)
	}
	return path, nil
}

func isReserved(path string) bool {
	target := resolved(path)
	return contains("/proc", target) || slices.ContainsFunc(reserved, func(own string) bool { return contains(target, own) })
}

// places returns the shown paths that exist, the targets of their links, and the private paths inside them. A
// directory comes before its contents.
func places(shown, private []string) (all []place) {
	for _, path := range shown {
		target := resolved(path)
		if target == "" {
			continue
		}
		all = append(all, place{path: filepath.Clean(path)}, place{path: target})
		for _, secret := range private {
			if name, inside := below(target, resolved(secret)); inside && name != "." {
				all = append(all, place{path: resolved(secret), hidden: true})
			}
		}
	}
	slices.SortStableFunc(all, func(a, b place) int { return strings.Compare(a.path, b.path) })
	named := slices.Clone(all)
	return slices.DeleteFunc(all, func(p place) bool { return p.hidden && slices.Contains(named, place{path: p.path}) })
}

// mount sets the arguments for the places that differ from the directory around them.
func (v *view) mount(all []place) {
	var mounted []place
	for _, p := range all {
		around := place{hidden: true}
		for _, earlier := range mounted {
			if contains(earlier.path, p.path) {
				around = earlier
			}
		}
		info, err := os.Stat(p.path)
		switch target := resolved(p.path); {
		case err != nil, around.hidden == p.hidden:
			continue
		case p.hidden && info.IsDir():
			v.mounts = append(v.mounts, "--tmpfs", p.path)
			v.covers = append(v.covers, p.path)
		case p.hidden:
			v.mounts = append(v.mounts, "--ro-bind", os.DevNull, p.path)
		case target != p.path:
			v.mounts = append(v.mounts, "--symlink", target, p.path)
		default:
			v.mounts = append(v.mounts, "--ro-bind-try", p.path, p.path)
		}
		mounted = append(mounted, p)
	}
}

// arguments returns those of bubblewrap for the view with some more mounts.
func (v *view) arguments(more []Mount) []string {
	args := slices.Concat([]string{"--proc", "/proc", "--dev", "/dev", "--tmpfs", "/tmp", "--tmpfs", "/var/tmp"}, v.mounts)
	for _, m := range more {
		option := "--ro-bind-try"
		if m.Writable {
			option = "--bind"
		}
		args = append(args, option, cmp.Or(m.Source, m.Path), m.Path)
	}
	for _, path := range append([]string{"/"}, v.covers...) {
		args = append(args, "--remount-ro", path)
	}
	return args
}
