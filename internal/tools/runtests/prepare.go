package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/triggerd/triggerd/internal/testing/conda"
)

const (
	installTools = "scripts/install-tools"
	installNPM   = "scripts/install-npm-packages"
	envMongoURI  = "TRIGGERD_TEST_MONGO_URI"
	envBrowser   = "TRIGGERD_TEST_CHROMIUM"
	probeTimeout = 30 * time.Second
)

// goModules are the directories of the repository's modules.
var goModules = []string{".", "internal/tools/wholepath"}

// prepare checks all that the tests need. Then it installs what is missing, unless a person has to act first.
func prepare(ctx context.Context, n needs) error {
	m, err := survey(ctx, n)
	if err != nil {
		return err
	}
	p := newPlan(m)
	fmt.Print(p.announcement())
	if len(p.problems) > 0 {
		return errReported
	}
	if err := installPackages(ctx, p.packages); err != nil {
		return err
	}
	if err := preferCondasNode(ctx); err != nil {
		return err
	}
	for _, d := range p.downloads {
		if d.install == nil {
			continue
		}
		fmt.Println("-- installing", d.what)
		if err := d.install(ctx); err != nil {
			return err
		}
	}
	if obstacles := brokenTools(ctx, n); len(obstacles) > 0 { // among those that are new
		return errors.New(strings.Join(obstacles, "\n"))
	}
	return nil
}

// inTurn returns a function that runs commands, and shows the output only of one that fails.
func inTurn(commands ...[]string) func(context.Context) error {
	return func(ctx context.Context) error {
		for _, command := range commands {
			if out, err := newCommand(ctx, command...).CombinedOutput(); err != nil {
				return fmt.Errorf("%s: %w\n%s", strings.Join(command, " "), err, out)
			}
		}
		return nil
	}
}

func newCommand(ctx context.Context, args ...string) *exec.Cmd {
	return exec.CommandContext(ctx, args[0], args[1:]...) //nolint:gosec // the commands of this program
}

// probe runs a command that should end at once, and returns its output.
func probe(ctx context.Context, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	out, err := newCommand(ctx, args...).CombinedOutput()
	return string(out), err
}

func succeeds(ctx context.Context, args ...string) bool {
	_, err := probe(ctx, args...)
	return err == nil
}

func inPath(name string) bool {
	_, err := exec.LookPath(name)
	return err == nil
}

// survey looks at the machine, and changes nothing.
func survey(ctx context.Context, n needs) (machine, error) {
	mayBeRoot := os.Getuid() == 0 || inPath("sudo")
	m := machine{needs: n, os: runtime.GOOS, isUbuntu: isUbuntu(), freeMB: freeMB(ctx)}
	m.mayUseApt = n == allNeeds && mayBeRoot && inPath("apt-get")
	for _, p := range programs {
		exists := !p.sandbox || m.os == "linux"
		isNeeded := p.core || n == allNeeds
		if exists && isNeeded && !succeeds(ctx, installTools, "--check", p.command) {
			m.missing = append(m.missing, p)
		}
	}
	m.obstacles = brokenTools(ctx, n)
	// Some tests start their own mongod, also if the shared database runs in Docker or elsewhere.
	server, err := conda.Mongod()
	if err := m.note(mongod, server, err); err != nil {
		return m, err
	}
	database, err := conda.Postgres(ctx)
	if err := m.note(postgres, database, err); err != nil {
		return m, err
	}
	nodeProgram, err := conda.Node(ctx)
	if err := m.note(node, nodeProgram, err); err != nil {
		return m, err
	}
	if downloads := missingModules(ctx, n); downloads != nil {
		m.downloads = append(m.downloads, download{what: "Go modules, in Go's cache", mb: 500, install: inTurn(downloads...)})
	}
	npm := []string{installNPM}
	if n == coreNeeds {
		npm = append(npm, "--core")
	}
	if !succeeds(ctx, append(slices.Clone(npm), "--check")...) {
		m.downloads = append(m.downloads, download{what: "npm packages, in bin and clients/node", mb: 50, install: inTurn(npm)})
	}
	if uri := os.Getenv(envMongoURI); uri != "" {
		m.obstacles = append(m.obstacles, unreachable(ctx, uri)...)
	} else if image := missingImage(ctx); image != "" { // the step pulls it, or else uses mongod
		m.downloads = append(m.downloads, download{what: "the Docker image " + image + ", when the tests start", mb: 900})
	}
	return m, ctx.Err() // after an interrupt, all probes have failed
}

// note records the result of looking for a program that conda-forge has.
func (m *machine) note(p condaProgram, found conda.Program, err error) error {
	switch {
	case errors.Is(err, conda.ErrNoInstaller):
		m.withoutConda = append(m.withoutConda, p)
	case err != nil:
		return err
	case found.Missing:
		what := p.name + " from conda-forge, as " + found.Path
		m.downloads = append(m.downloads, download{what: what, mb: p.mb, install: found.Install})
	}
	return nil
}

// preferCondasNode puts conda-forge's Node.js first in the PATH if the tests use that one, so that scripts find its npm.
func preferCondasNode(ctx context.Context) error {
	chosen, err := conda.Node(ctx)
	if inPath, _ := exec.LookPath("node"); err != nil || chosen.Path == inPath {
		return err
	}
	return os.Setenv("PATH", filepath.Dir(chosen.Path)+string(os.PathListSeparator)+os.Getenv("PATH"))
}

func isUbuntu() bool {
	release, _ := os.ReadFile("/etc/os-release") // a Mac has none
	return strings.Contains(string(release), "ubuntu")
}

// missingModules returns the commands that download the Go modules which are not in Go's cache.
func missingModules(ctx context.Context, n needs) (commands [][]string) {
	for _, command := range moduleDownloads(n) {
		if !succeeds(ctx, slices.Concat([]string{"env", "GOPROXY=off"}, command)...) {
			commands = append(commands, command)
		}
	}
	return commands
}

func moduleDownloads(n needs) (commands [][]string) {
	if n == coreNeeds { // go list downloads only the modules of what it lists
		return [][]string{append([]string{"go", "list", "-deps", "-test", testdbPackage}, corePackages...)}
	}
	for _, dir := range goModules {
		commands = append(commands, []string{"go", "-C", dir, "mod", "download"})
	}
	return commands
}

// missingImage returns the name of MongoDB's image if a Docker engine runs and lacks it.
func missingImage(ctx context.Context) string {
	image := mongoImage()
	if !succeeds(ctx, "docker", "info") || succeeds(ctx, "docker", "image", "inspect", image) {
		return ""
	}
	return image
}

// unreachable returns an obstacle if the URI is none, or if none of its hosts accepts a connection.
func unreachable(ctx context.Context, uri string) []string {
	if !strings.HasPrefix(uri, "mongodb://") && !strings.HasPrefix(uri, "mongodb+srv://") {
		return []string{envMongoURI + " must begin with mongodb:// or mongodb+srv://."}
	}
	parsed, err := url.Parse(uri)
	if err != nil || parsed.Scheme != "mongodb" { // only the driver can judge the other forms
		return nil
	}
	for host := range strings.SplitSeq(parsed.Host, ",") {
		if _, _, err := net.SplitHostPort(host); err != nil {
			host += ":27017"
		}
		if conn, err := (&net.Dialer{Timeout: probeTimeout}).DialContext(ctx, "tcp", host); err == nil {
			_ = conn.Close()
			return nil
		}
	}
	return []string{fmt.Sprintf("%s names %s, where no server listens. Start that server, or unset the variable.", envMongoURI, parsed.Host)}
}

// freeMB returns the least free space among the file systems that a run writes to.
func freeMB(ctx context.Context) int {
	cache, _ := newCommand(ctx, "go", "env", "GOCACHE").Output() // without it, the other two remain
	least := math.MaxInt
	for _, dir := range []string{".", os.TempDir(), filepath.Clean(strings.TrimSpace(string(cache)))} {
		var fs syscall.Statfs_t
		if syscall.Statfs(dir, &fs) == nil {
			least = min(least, int(fs.Bavail*uint64(fs.Bsize)>>20))
		}
	}
	return least
}

// installPackages installs Debian's packages. If they can't be installed, the script prints the command for a person.
func installPackages(ctx context.Context, packages []program) error {
	if len(packages) == 0 {
		return nil
	}
	interactive := func(args ...string) error {
		cmd := newCommand(ctx, args...)
		cmd.Stdin = os.Stdin
		cmd.Stdout = os.Stdout
		cmd.Stderr = os.Stderr
		return cmd.Run()
	}
	if os.Getuid() != 0 && !succeeds(ctx, "sudo", "--non-interactive", "true") {
		_ = interactive("sudo", "--validate") // asks for the password; if that fails, so does the script
	}
	args := []string{installTools}
	for _, p := range packages {
		args = append(args, p.command+"="+p.debian)
	}
	required := slices.ContainsFunc(packages, func(p program) bool { return !p.sandbox })
	if err := interactive(args...); err != nil && required {
		return errReported
	}
	return nil
}
