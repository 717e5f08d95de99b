/** Answers with a syntax error, and a part of the message. The CLI and the lab find the line in different ways. */
export const SYNTAX_ERRORS = [
  ['/*\r\n * Task\r\n */\r\nexport function keySlot() {\r\n  return 1 +* 2;\r\n}\r\n', "token '*' on line 5."],
  ["function keySlot() {\n  return 'a;\n}\n", 'on line 2.'],
  ['function keySlot() {\n}\n}\n\nconst a = 1;\n', "token '}' on line 3. Check that all brackets"],
  ['function keySlot() {\n  return 1;\n\n', 'end of input on line 2. Check that all brackets'],
] as const;
