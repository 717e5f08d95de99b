export const counts = { passed: 0, failed: 0 };

/** Runs a check and prints its result, with the first line of the text that `work` returns. */
export async function check(name, work) {
  try {
    const result = await work();
    const detail = typeof result === 'string' ? result.trim().split('\n')[0] : '';
    counts.passed++;
    console.log(`ok     ${name}${detail && ` (${detail})`}`);
  } catch (error) {
    counts.failed++;
    console.log(`FAILED ${name}\n${error.message}`);
  }
}
