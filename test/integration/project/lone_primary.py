"""A primary with every slot and no bus, made of the Python starter's parts for stage 10."""

from discovery import COMMAND_TABLE, format_cluster_info, format_info, format_slots
from node import ClusterNode
from packet import SLOT_COUNT, Member
from replicas import Replicas
from resp import OK
from runtime import run
from store import Store


class LonePrimary(ClusterNode):
    def __init__(self, options):
        self.members = [Member("a" * 40, options.ip, options.port, options.bus_port, {"myself", "primary"})]
        self.members[0].slots.update(range(SLOT_COUNT))
        self.data = Store(options.dir)
        self.replicas = Replicas()

    def on_command(self, args, client):
        commands = {
            "CLUSTER INFO": lambda: format_cluster_info(self.members, True),
            "CLUSTER SLOTS": lambda: format_slots(self.members),
            "COMMAND": lambda: COMMAND_TABLE,
            "INFO": lambda: format_info(len(self.data)),
            "GET": lambda: self.data.get(args[1]),
            "SET": lambda: self.write(args),
            "REPLCONF": lambda: OK,
            "PSYNC": lambda: self.replicas.accept(self.data),
            "WAIT": lambda: self.replicas.wait(int(args[1]), int(args[2])),
        }
        command = commands.get(args[0].upper()) or commands.get(" ".join(args).upper())
        return command() if command else super().on_command(args, client)

    def write(self, args):
        self.data[args[1]] = args[2]
        self.replicas.send(args)
        return OK


run(LonePrimary)
