// Package archive tells the names of the files in archives, as they come by mail: zip, rar, tar, and gzip, one within another, and
// winmail.dat (TNEF) within those.
//
// Data flow: the bytes of a file come in, once and in their order; names go out by [Lister.Found]. Nothing is kept, and nothing is unpacked but archives
// within archives and, for [Lister.Head], the beginnings of files.
// Contents that are encrypted stay unknown, and the names beside them are told. What is damaged is read as far as it goes, for some program of
// the recipient may do so too.
//
// The files are strangers' and may be made to wear their reader out. So there are limits on how many names are told, how much is unpacked, and how deep
// archives nest; see the constants. Memory is bounded by maxDirectoryBytes, or maxTNEFBytes, for each archive that is open.
//
// Documents of office programs are archives, too, and no reader takes them for such: their parts are not told.
//
// Goroutines: none.
package archive
