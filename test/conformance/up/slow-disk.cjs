/** Makes background fsyncs of the AOF hang while the node's directory has a file named `slow`. */
const fs = require('node:fs');

const { fdatasync } = fs;
fs.fdatasync = (file, done) => {
  if (fs.existsSync('slow')) fs.writeFileSync('syncing', '');
  else fdatasync(file, done);
};
