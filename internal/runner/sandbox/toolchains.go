package sandbox

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

var (
	// homeToolchains are the paths in the user's home directory where programs expect their installations. The
	// directories around them may have tokens.
	homeToolchains = []string{
		".nvm", ".volta", ".asdf", ".tool-versions", ".pyenv", ".rbenv", ".rustup", ".sdkman/candidates",
		".local/lib", ".local/share/mise", ".local/share/fnm", ".local/share/uv/python/*python-*",
	}
	// homePrograms are where the links in ~/.local/bin and the like lead. The bot's home can have its own.
	homePrograms = []string{
		".bun/install/global", ".yarn/lib", ".local/pipx", ".local/share/pipx", ".local/share/pnpm", ".local/share/pypoetry/venv",
		".local/share/claude/versions", ".local/share/uv/python", ".local/share/uv/tools",
	}
	// programDirs are the names of the directories in the PATH that have nothing but programs.
	programDirs = []string{"bin", "sbin", ".bin", "shims"}
	// prefixMarks are beside the bin of an installation of Go, Java, Maven, Gradle, CMake, conda and a virtual
	// environment of Python.
	prefixMarks = []string{"pkg/tool", "lib/modules", "bin/m2.conf", "lib/gradle-launcher-*.jar", "doc/cmake", "conda-meta", "pyvenv.cfg"}
	// npmSettings are where npm's global settings are, below an installation of Node.js and below a version manager.
	npmSettings = []string{
		"etc/npmrc", "versions/node/*/etc/npmrc", "installs/node*/*/etc/npmrc", "node-versions/*/installation/etc/npmrc", "tools/image/node/*/etc/npmrc",
	}
	// npmLogin matches a token or password that is not taken from a variable.
	npmLogin = lazyregexp.MustCompile(`(_auth|_authToken|_password)\s*=\s*["']?[^\s"'$]`)
)

// toolchains returns the paths outside the system that commands need for reading. Many don't exist.
func toolchains(home string, commands []string) (paths []string) {
	for _, name := range slices.Concat(homeToolchains, homePrograms) {
		paths = append(paths, filepath.Join(home, name))
	}
	for _, name := range pathVariables {
		paths = append(paths, filepath.SplitList(os.Getenv(name))...)
	}
	var programs []string
	for _, line := range append([]string{"git", "go", "node", "npm", "python3"}, commands...) {
		programs = append(programs, programOf(line)...)
	}
	for _, dir := range filepath.SplitList(os.Getenv("PATH")) {
		paths = append(paths, installation(filepath.Clean(dir))...)
		paths = append(paths, installation(resolved(dir))...)
		if contains(home, dir) {
			programs = append(programs, linkedPrograms(dir)...)
		}
	}
	for _, program := range programs {
		paths = append(paths, linkChain(program)...)
		paths = append(paths, installation(filepath.Dir(resolved(program)))...)
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// npmLogins returns the files in some toolchains that have a login to a registry.
func npmLogins(dirs []string) (files []string) {
	for _, dir := range dirs {
		for _, pattern := range npmSettings {
			names, _ := fs.Glob(os.DirFS(dir), pattern)
			for _, name := range names {
				path := filepath.Join(dir, name)
				if text, _ := os.ReadFile(path); npmLogin.MatchString(string(text)) {
					files = append(files, path)
				}
			}
		}
	}
	return files
}

// linkedPrograms returns the links in a directory that lead to a program.
func linkedPrograms(dir string) (links []string) {
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		if path, err := exec.LookPath(filepath.Join(dir, entry.Name())); err == nil && entry.Type() == fs.ModeSymlink {
			links = append(links, path)
		}
	}
	return links
}

// linkChain returns a path, and each one that links lead through from there.
func linkChain(path string) []string {
	target, err := os.Readlink(path)
	if err != nil || resolved(path) == "" {
		return []string{path}
	}
	if !filepath.IsAbs(target) {
		target = filepath.Join(resolved(filepath.Dir(path)), target)
	}
	return append([]string{path}, linkChain(target)...)
}

// installation returns what the programs in a directory need.
func installation(dir string) []string {
	const modules = "/node_modules/"
	if before, _, found := strings.Cut(dir+"/", modules); found {
		return []string{before + modules}
	}
	if !slices.Contains(programDirs, filepath.Base(dir)) {
		return nil
	}
	prefix := filepath.Dir(dir)
	paths := []string{dir}
	for _, pattern := range []string{"lib/node_modules", "include/node", "lib/python3*", "lib/libpython3*", "lib/libnode*", "libexec"} {
		found, _ := filepath.Glob(filepath.Join(prefix, pattern))
		paths = append(paths, found...)
	}
	isMarked := slices.ContainsFunc(prefixMarks, func(mark string) bool {
		found, _ := fs.Glob(os.DirFS(prefix), mark)
		return len(found) > 0
	})
	if isMarked && filepath.Base(prefix) != ".local" {
		paths = append(paths, prefix)
	}
	return paths
}

// programOf returns the path of the program with which a command line begins, if there is one.
func programOf(line string) []string {
	name, _, _ := strings.Cut(strings.TrimSpace(line), " ")
	path, err := exec.LookPath(name)
	if err != nil {
		return nil
	}
	path, _ = filepath.Abs(path)
	return []string{path}
}
