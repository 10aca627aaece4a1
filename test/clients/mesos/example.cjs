// Runs a package's example with only the master's address replaced. Arguments: the file, its address, and ours.
const { readFileSync } = require('node:fs')
const Module = require('node:module')
const { dirname } = require('node:path')

const [, , file, theirs, ours] = process.argv
const example = new Module(file, module)
example.filename = file
example.paths = Module._nodeModulePaths(dirname(file))
example._compile(readFileSync(file, 'utf8').replaceAll(theirs, ours), file)
