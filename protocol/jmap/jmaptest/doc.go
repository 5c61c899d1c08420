// Package jmaptest is for tests of JMAP: a small client, which knows only the wire, and a server in memory to point it at.
//
// Whatever goes wrong below the level of methods ends the test. The rig's goroutines end with it, too.
package jmaptest
