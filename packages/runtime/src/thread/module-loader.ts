type ModuleLoader = (url: string) => Promise<unknown>

let load: ModuleLoader = url => import(url)

/** Replaces `import()` in the network thread, for a bundle that contains the thread's modules. */
export function setThreadModuleLoader(loader: ModuleLoader): void {
  load = loader
}

/** Imports a module of the network thread by its URL. The caller states the exports, which are not checked. */
export const importThreadModule = <Exports>(url: string): Promise<Exports> => load(url) as Promise<Exports>
