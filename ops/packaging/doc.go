// Package packaging builds and tests the Debian package. Its only Go code is tests.
//
// The script "build" packs the binary, the systemd unit and the maintainer scripts. The script
// "release" builds all release files, and "try-release" tests them. The packers are in internal/cmd.
//
// # The package test
//
// "make package-test" runs TestPackage through the script "try". The test installs, upgrades and
// removes the package, and follows every recovery recipe of the manual on machines that have only
// the package.
//
// A machine is a minimal Debian from mmdebstrap, with systemd as process 1. It has its own user,
// PID, mount, network, UTS, IPC and cgroup namespaces. Its disk is a tmpfs overlay of the cached
// root. Each scenario has its own site: a private network, 192.0.2.0/24, whose router forwards
// nothing. The test serves DNS, SMTP, S3 and ACME at the router's address.
//
// The test process itself runs in new PID, mount and network namespaces, so the kernel removes all
// processes, mounts and links when it ends. Only cgroups outlive it, and "try" removes those.
//
// The scenarios of deploy/ansible use a second root, which also has Ansible, an SSH server and exim4.
// One of their machines is the control machine. Two of them run only with QUORUMAIL_LONG=1.
//
// # Recipes
//
// A scenario names a section of the manual and the beginning of each command in it:
//
//	node.follow("recovery.md#quorum-is-permanently-lost", "systemctl stop", "backup --offline")
//
// The commands are read from the Markdown and run in a terminal, by an ordinary user who may use
// sudo. Only placeholders such as NODE and TOKEN are replaced.
//
// TestEveryRecipeIsFollowed needs no root. It reads these calls from the source of the scenarios,
// and fails if a recipe has a command that no scenario runs.
package packaging
