import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.LongDeserializer;
import org.apache.kafka.common.serialization.LongSerializer;

/** A client of Kafka for the workload `set`. Its argument is the producer's `acks`. */
public final class Client {
    private static final String SERVERS = "kafka0:9092,kafka1:9092,kafka2:9092";
    private static final TopicPartition PARTITION = new TopicPartition("all", 0);

    private static Set<Long> read() {
        Map<String, Object> settings = Map.of("bootstrap.servers", SERVERS, "default.api.timeout.ms", 4000);
        try (var consumer = new KafkaConsumer<>(settings, new LongDeserializer(), new LongDeserializer())) {
            consumer.assign(List.of(PARTITION));
            consumer.seekToBeginning(List.of(PARTITION));
            long end = consumer.endOffsets(List.of(PARTITION)).get(PARTITION);

            Set<Long> values = new TreeSet<>();
            while (consumer.position(PARTITION) < end) {
                var records = consumer.poll(Duration.ofSeconds(4));
                if (records.isEmpty()) {
                    throw new IllegalStateException("no records within 4 s");
                }
                records.forEach(record -> values.add(record.value()));
            }
            return values;
        }
    }

    public static void main(String[] arguments) throws Exception {
        Map<String, Object> settings = Map.of(
                "bootstrap.servers", SERVERS, "acks", arguments[0],
                "request.timeout.ms", 2000, "delivery.timeout.ms", 4000, "max.block.ms", 4000);
        var producer = new KafkaProducer<>(settings, new LongSerializer(), new LongSerializer());
        var json = new ObjectMapper();

        for (var input = new Scanner(System.in); input.hasNextLine(); ) {
            JsonNode operation = json.readTree(input.nextLine());
            Map<String, Object> answer = Map.of("type", "ok");
            try {
                if (operation.get("f").asText().equals("add")) {
                    producer.send(new ProducerRecord<>(PARTITION.topic(), operation.get("value").asLong())).get();
                } else {
                    answer = Map.of("type", "ok", "value", read());
                }
            } catch (Exception error) {
                answer = Map.of("type", "info", "error", error.toString());
            }
            System.out.println(json.writeValueAsString(answer));
        }
    }
}
