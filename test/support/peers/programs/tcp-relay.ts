// Connects to the host and port in the arguments, and relays between that connection and the standard streams.
import { connect } from 'node:net'

const [host = '', port] = process.argv.slice(2)
const socket = connect({ host, port: Number(port) })
process.stdin.pipe(socket).pipe(process.stdout)
socket.on('error', () => process.exit(1)).on('close', () => process.exit(0))
