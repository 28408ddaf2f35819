package main

import (
	"context"
	"fmt"
	"strings"
)

// program is a program that tests run.
type program struct {
	command  string
	debian   string
	homebrew string // the arguments of brew install; empty if Xcode's command line tools have the program
	mb       int    // on disk, with its dependencies, on a small Debian
	// sandbox marks the program of the sandbox. It exists only on Linux, and the tests pass without it.
	sandbox bool
	// core marks a program that the core needs too.
	core bool
}

// browser stands for any Chromium or Chrome that scripts/install-tools finds.
const browser = "chromium-headless-shell"

var programs = []program{
	{command: "cc", debian: "build-essential", mb: 250},
	{command: "git", debian: "git", mb: 50, core: true},
	{command: browser, debian: browser, homebrew: "--cask google-chrome", mb: 320},
	{command: "curl", debian: "curl", homebrew: "curl", mb: 5},
	{command: "git-lfs", debian: "git-lfs", homebrew: "git-lfs", mb: 12},
	{command: "openssl", debian: "openssl", homebrew: "openssl", mb: 3},
	{command: "ps", debian: "procps", mb: 3},
	{command: "python3", debian: "python3", homebrew: "python", mb: 25},
	{command: "ssh", debian: "openssh-client", homebrew: "openssh", mb: 6},
	{command: "zsh", debian: "zsh", homebrew: "zsh", mb: 20},
	{command: "bwrap", debian: "bubblewrap", mb: 1, sandbox: true},
}

// condaProgram is a program that Debian lacks, or has in a version that is too old.
type condaProgram struct {
	name string
	mb   int
}

var (
	mongod   = condaProgram{name: "mongod", mb: 600}
	postgres = condaProgram{name: "PostgreSQL 14 or later", mb: 200}
	node     = condaProgram{name: "Node.js 26 or later", mb: 300}
)

// workMB is the free disk space that a run needs beside what it installs: for Go's build cache, the
// tests' binaries, and the npm packages while they are unpacked.
var workMB = map[needs]int{coreNeeds: 4000, allNeeds: 6000}

// machine is what prepare has found.
type machine struct {
	needs    needs
	os       string
	missing  []program
	isUbuntu bool
	// mayUseApt is set if there is apt-get, and the user is root or has sudo. A run of the core never uses it.
	mayUseApt bool
	// downloads are the missing things that need no root.
	downloads []download
	// withoutConda are missing, and nothing can install them.
	withoutConda []condaProgram
	// obstacles are further reasons why the tests would fail, each with its remedy.
	obstacles []string
	freeMB    int
}

// download is something that the tests need, and how to fetch it.
type download struct {
	what    string
	mb      int
	install func(ctx context.Context) error // nil if a step fetches it
}

// plan is what `make test` does before the first test.
type plan struct {
	packages  []program // of Debian
	downloads []download
	// problems are what a person must fix. If there is one, nothing is installed.
	problems []string
}

func newPlan(m machine) plan {
	p := plan{downloads: m.downloads, problems: m.obstacles}
	var byHand []program
	for _, missing := range m.missing {
		switch {
		case m.isUbuntu && missing.command == browser:
			p.problems = append(p.problems, "The tests need a browser, and Ubuntu's Chromium is no apt package. Install Google Chrome, or set "+envBrowser+".")
		case m.mayUseApt:
			p.packages = append(p.packages, missing)
		case !missing.sandbox:
			byHand = append(byHand, missing)
		}
	}
	if len(byHand) > 0 {
		p.problems = append(p.problems, missingPrograms(m.os, byHand))
	}
	if len(m.withoutConda) > 0 {
		p.problems = append(p.problems, missingConda(m.os, m.withoutConda))
	}
	if need := p.totalMB() + workMB[m.needs]; m.freeMB < need {
		p.problems = append(p.problems, fmt.Sprintf("The tests need about %d MB of free disk space, and there are %d MB.", need, m.freeMB))
	}
	return p
}

func missingPrograms(os string, missing []program) string {
	var names, packages, onMac []string
	for _, p := range missing {
		names = append(names, p.command)
		packages = append(packages, p.debian)
		if p.homebrew != "" {
			onMac = append(onMac, "brew install "+p.homebrew)
		} else {
			onMac = append(onMac, "xcode-select --install")
		}
	}
	text := "The tests need " + strings.Join(names, ", ") + ". "
	if os == "darwin" {
		return text + "Run\n\n    " + strings.Join(onMac, "\n    ")
	}
	return text + "On Debian, run\n\n    sudo apt-get update && sudo apt-get install -y " + strings.Join(packages, " ")
}

func missingConda(os string, missing []condaProgram) string {
	var names []string
	for _, p := range missing {
		names = append(names, p.name)
	}
	text := "The tests need " + strings.Join(names, " and ") + " in the PATH, or else micromamba, mamba or conda to install what is missing."
	if os == "darwin" {
		return text + " Run\n\n    brew install micromamba"
	}
	return text + " See https://mamba.readthedocs.io for micromamba."
}

func (p plan) totalMB() (total int) {
	for _, item := range p.packages {
		total += item.mb
	}
	for _, item := range p.downloads {
		total += item.mb
	}
	return total
}

// announcement says what will be installed, or why nothing can be.
func (p plan) announcement() string {
	if len(p.problems) > 0 {
		return "\n" + strings.Join(p.problems, "\n\n") + "\n\nNothing was installed, and no test ran.\n"
	}
	if len(p.packages)+len(p.downloads) == 0 {
		return "Everything is installed.\n"
	}
	var text strings.Builder
	fmt.Fprintf(&text, "This installs about %d MB:\n", p.totalMB())
	for _, item := range p.packages {
		fmt.Fprintf(&text, "%6d MB  %s, with apt-get\n", item.mb, item.debian)
	}
	for _, item := range p.downloads {
		fmt.Fprintf(&text, "%6d MB  %s\n", item.mb, item.what)
	}
	return text.String()
}
