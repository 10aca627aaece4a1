/** Joins and splits lists of cron expressions. `0 3 * * *; 30 7 * * SAT` fires at the times of both. */

export const joinCron = (expressions: readonly string[]): string => expressions.join('; ')

export const splitCron = (text: string): readonly string[] => text.split(';').map(each => each.trim())
