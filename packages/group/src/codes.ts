/** Error codes of this package, with their meanings. */
export const codes = {
  NAME_TAKEN: 'another member already has this name',
  TASK_TAKEN: 'this member is already a candidate for a task with this name',
  TOO_MANY_TASKS: 'no longer raised: the number of tasks is unlimited',
  NOT_CANDIDATE: 'this member has not entered the election for the task',
  NOT_LEADER: 'this member is not the leader of the task',
  NO_SUCCESSOR: 'no other candidate can take over the task',
  BAD_TASK: 'the task name is not a valid Lease name',
  NO_ANSWER: 'the member is down, or did not respond in time',
  ANSWER_FAILED: 'the request handler failed on the other member',
  TOKEN_REFUSED: 'the store has seen a higher fencing token than the token of this term',
  GROUP_LEFT: 'this member has left the group',
} as const
