/**
 * A copy of the environment without the variables that systemd addresses to the main process of a service. Since version 254,
 * `systemctl` sends its exit status to `NOTIFY_SOCKET`, and systemd logs a warning for each such message.
 */
export function childEnvironment(env: NodeJS.ProcessEnv = process.env): NodeJS.ProcessEnv {
  const { NOTIFY_SOCKET, WATCHDOG_USEC, WATCHDOG_PID, ...inherited } = env
  return inherited
}
