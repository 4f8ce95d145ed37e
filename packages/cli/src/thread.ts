// Entry point of the network thread when the program runs from its bundle.
import { loadBundle } from './bundle.ts'

loadBundle('thread')
